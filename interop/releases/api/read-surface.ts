/** Reads what the build offers, as a user's program or script would find it. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../../harness/ports.ts'
import { acceptsSessions } from '../../../harness/raw-client.ts'
import { runProgram } from '../../../harness/run-program.ts'
import { adminProperties, BuiltCommand, forEachOfFew, serverVariables } from '../built-command.ts'
import { readHttpSurface } from './http-surface.ts'
import type { ModuleSurface } from './module-program.ts'
import type { NamesByGroup, Surface } from './surface.ts'

/** What to look for. */
export interface Search {
  readonly entries: readonly string[]
  readonly commands: readonly string[]
  readonly commandRoutes: readonly string[]
}

const unknownFlag = '--no-such-flag'

/** Leaves `types` and `switches` empty, because only the compiler and the parser can confirm those. */
export async function readSurface(project: string, search: Search): Promise<Surface> {
  const command = new BuiltCommand(project)
  const [modules, help, served] = await Promise.all([
    readModules(project, search.entries),
    readHelp(command, search.commands),
    readServer(command, search.commandRoutes),
  ])
  return { ...modules, types: {}, ...help, switches: {}, ...served }
}

async function readModules(project: string, entries: readonly string[]): Promise<ModuleSurface> {
  const file = join(project, 'modules.json')
  const { status, errors } = await runProgram({
    command: process.execPath,
    args: [join(import.meta.dirname, 'module-program.ts'), project, file, ...entries],
    directory: project,
    timeoutMs: 180_000,
  })
  assert.equal(status, 0, errors)
  process.stderr.write(errors)
  return JSON.parse(readFileSync(file, 'utf8')) as ModuleSurface
}

function flagsIn(text: string): readonly string[] {
  const mentioned = new Set(text.match(/(?<=^|[\s[|])--?[a-zA-Z][a-zA-Z-]*/g))
  return [...mentioned].filter((flag) => flag !== '-D' && flag !== '--help')
}

async function readHelp(
  command: BuiltCommand,
  names: readonly string[],
): Promise<Pick<Surface, 'commands' | 'modes'>> {
  const commands: NamesByGroup = {}
  const modes: NamesByGroup = {}
  await forEachOfFew(names, async (name) => {
    const { status, output, errors } = await command.run([...name.split(' '), '--help'])
    if (status === 0) commands[name] = name.startsWith('-') ? [] : flagsIn(output + errors)
    if (name === 'bench') modes[name] = output.match(/(?<=^ {2})[a-z]+(?= {2})/gm) ?? []
  })
  return { commands, modes }
}

async function readServer(
  command: BuiltCommand,
  commandRoutes: readonly string[],
): Promise<Pick<Surface, 'shell' | 'routes' | 'scraped'>> {
  const port = await freePort()
  const adminPort = await freePort()
  await using server = await command.start(
    ['server', '--data-dir', 'data', '--client-address', '127.0.0.1', '--client-port', `${port}`],
    serverVariables({
      ...adminProperties(adminPort),
      'zookeeper.admin.rateLimiterIntervalInMS': 0,
      'quorate.admin.requestsPerSecond': 0,
    }),
  )
  await server.eventually('a session', async () => (await acceptsSessions(port)) || undefined)
  const { output, errors } = await command.run(['shell', '-server', `127.0.0.1:${port}`, 'help'])
  const shell: NamesByGroup = {}
  for (const [, name, usage] of (output + errors).matchAll(/^[\t ]+(\w+)(.*)$/gm))
    shell[name!] = flagsIn(usage!)
  return { shell, ...(await readHttpSurface(adminPort, commandRoutes)) }
}

/**
 * Help can list a flag that the parser has lost. Each command gets all its flags and then an unknown one, so that it never runs.
 * @returns a line for each command that does not refuse exactly the unknown flag
 */
export async function parserProblems(
  project: string,
  { commands, switches }: Surface,
): Promise<readonly string[]> {
  const port = await freePort()
  const valuesByName: Readonly<Record<string, string>> = {
    server: `127.0.0.1:${port}`,
    'client-port': `${port}`,
    'client-address': '127.0.0.1',
    'log-level': 'info',
    path: '/',
    set: 'tickTime=2000',
    summary: '/',
  }
  const problems: string[] = []
  const withFlags = Object.entries(commands).filter(([, flags]) => flags.length > 0)
  await forEachOfFew(withFlags, async ([name, flags]) => {
    const args = flags.flatMap((flag) =>
      switches[name]?.includes(flag) === true
        ? [flag]
        : [flag, valuesByName[flag.replace(/^-+/, '')] ?? '1'],
    )
    const { output, errors } = await new BuiltCommand(project).run([
      ...name.split(' '),
      ...args,
      unknownFlag,
    ])
    const refused = /(?:unknown|unrecogni[sz]ed|no) (?:option|flag)\W*?(-[\w-]+)/i.exec(
      output + errors,
    )
    if (refused?.[1] !== unknownFlag) problems.push(`quorate ${name}: ${errors.split('\n')[0]}`)
  })
  return problems
}
