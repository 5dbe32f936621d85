/** Runs the commands and the recipe program on one version, and records what a user's script could depend on. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { childPath, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol'
import { quorateIn } from '../../harness/earlier-release.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { ServerProcess } from '../../harness/server-process.ts'
import type { CommandOutcome } from './command-program.ts'
import { files } from './commands.ts'

/** Results by name: `exit COMMAND`, `json COMMAND .FIELD`, `recipe STEP`, `node PATH` and `acl PATH`. */
export type Results = Map<string, string>

/** Times, zxids, sessions, ports and the server's version. Only their types are compared. */
const varyingField = /(zxid|time|cursor|Ms|session|address|members\.\d+\.version)$/i

export async function observe(packages: string, recipeProgram: string): Promise<Results> {
  const results: Results = new Map()
  const directory = scratchDirectory('commands')
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  // The server and the programs then strip the types from each source file only once.
  const environment = { NODE_COMPILE_CACHE: scratchDirectory('compiled') }
  await using server = await ServerProcess.start(quorateIn(packages), {
    environment,
    configuration: [
      'admin.enableServer=true',
      'admin.serverPort=0',
      'extendedTypesEnabled=true',
      `DigestAuthenticationProvider.superDigest=${digestId('super:super')}`,
    ],
    // Empty containers stay, however long the run takes.
    properties: { 'znode.container.checkIntervalMs': '86400000' },
  })
  const run = async (...args: string[]): Promise<string> => {
    const { status, output, errors } = await runProgram({
      command: process.execPath,
      args: ['--conditions=source', ...args],
      directory,
      environment: { ...environment, QUORATE_SERVERS: server.address },
      timeoutMs: 300_000,
    })
    assert.equal(status, 0, `${args.join(' ')} failed:\n${errors}`)
    return output
  }
  const file = join(directory, 'outcomes.json')
  await run(join(import.meta.dirname, 'command-program.ts'), packages, file)
  for (const { line, exitCode, output } of JSON.parse(
    readFileSync(file, 'utf8'),
  ) as CommandOutcome[]) {
    results.set(`exit ${line}`, String(exitCode))
    if (/^[[{]/.test(output[0] ?? '')) addFields(results, `json ${line} `, parseOutput(output))
  }
  const outcomes = JSON.parse(await run(recipeProgram, server.address)) as object
  for (const [step, outcome] of Object.entries(outcomes))
    results.set(`recipe ${step}`, typeof outcome === 'string' ? outcome : JSON.stringify(outcome))
  await using zk = new ZooKeeper(server.address)
  await zk.addAuth('digest', 'super:super')
  await addTree(results, zk, '/')
  return results
}

/** The output is one document, or one on each line. */
function parseOutput(lines: readonly string[]): unknown {
  try {
    return JSON.parse(lines.join(''))
  } catch {
    return JSON.parse(`[${lines.join()}]`)
  }
}

function addFields(results: Results, name: string, value: unknown): void {
  const fields = typeof value === 'object' && value !== null ? Object.entries(value) : []
  for (const [key, field] of fields) addFields(results, `${name}.${key}`, field)
  if (fields.length === 0)
    results.set(name, varyingField.test(name) ? typeof value : JSON.stringify(value))
}

async function addTree(results: Results, zk: ZooKeeper, path: string): Promise<void> {
  const [{ value, stat }, { acl }, { type }] = await Promise.all([
    zk.getWithStat(path),
    zk.getAcl(path),
    zk.nodeType(path),
  ])
  results.set(`node ${path}`, `${type} v${stat.version} ${JSON.stringify(value)}`)
  const entries = acl.map(({ id, perms }) => {
    const [user] = id.id.split(':')
    return `${id.id === digestId(`${user}:${user}`) ? user : `${id.scheme}:${id.id}`}:${perms}`
  })
  results.set(`acl ${path}`, entries.join())
  for (const name of await zk.children(path)) await addTree(results, zk, childPath(path, name))
}
