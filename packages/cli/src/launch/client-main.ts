/**
 * The entry point of the client commands, which is built as CommonJS. It runs the command's script with the bytecode that an earlier run of the
 * same command has left. Node's own compile cache has only the code that is compiled before a module runs, and gains a third as much.
 */
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import { CodeCache } from './code-cache.ts'
import type * as commandLine from './command-line.ts'
import { closeUnwantedDebugger } from './unwanted-debugger.ts'

/** scripts/bundle-client.ts supplies these. */
declare const clientScripts: readonly {
  readonly file: string
  /** V8 compares only the length of a script with its cached data. */
  readonly hash: string
  /** Undefined for the last script, which has all other client commands. */
  readonly commands: readonly string[] | undefined
}[]

/** The value of a script. */
type Bundle = (
  load: NodeJS.Require,
  meta: Pick<ImportMeta, 'url' | 'filename' | 'dirname'>,
) => typeof commandLine

/** Node's exit code for a program that still awaits a promise when no work is left. */
const unsettledExitCode = 13
/** Most commands have ended by then, and need not load Node's inspector. */
const debuggerCheckMs = 100
/** By then, `quorate watch` has started to watch. */
const watchStartMs = 1_000

function openCache(): CodeCache | undefined {
  // Windows has no user IDs by which to check a file's owner.
  if (process.geteuid === undefined || process.env['NODE_DISABLE_COMPILE_CACHE']) return undefined
  return new CodeCache(process.env['QUORATE_CACHE_DIR'] || tmpdir(), process.geteuid())
}

/** Each command runs other functions, and so does its help. */
function cacheNameOf(hash: string, args: readonly string[]): string {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args
  const isHelp = own.includes('--help') || own.includes('-h')
  return [hash, process.version, process.arch, isHelp ? 'help' : args[0]].join('-')
}

async function main(args: readonly string[]): Promise<number> {
  const name = args.find((word) => word !== 'help') ?? ''
  const { file, hash } = clientScripts.find(({ commands }) => commands?.includes(name) ?? true)!
  const filename = join(__dirname, file)
  const cache = openCache()
  const cacheName = cacheNameOf(hash, args)
  const cachedData = cache?.read(cacheName)
  // The script is ASCII, which Node reads fastest as Latin-1.
  const script = new Script(readFileSync(filename, 'latin1'), { filename, cachedData })
  const meta = {
    filename,
    dirname: __dirname,
    get url() {
      return pathToFileURL(filename).href
    },
  }
  const save = (): void => {
    if (cachedData === undefined || script.cachedDataRejected === true)
      cache?.write(cacheName, () => script.createCachedData())
  }
  // A signal usually ends this command.
  if (args[0] === 'watch') setTimeout(save, watchStartMs).unref()
  const exitCode = await (script.runInThisContext() as Bundle)(require, meta).runCommandLine(args)
  // A run that has failed may have compiled little of what the command needs.
  if (exitCode === 0) save()
  return exitCode
}

setTimeout(closeUnwantedDebugger, debuggerCheckMs).unref()
process.exitCode = unsettledExitCode
void main(process.argv.slice(2)).then((exitCode) => (process.exitCode = exitCode))
