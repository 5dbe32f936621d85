/** Damaged RocksDB files never cost an acknowledged write while a checkpoint or a leader has the data. */
import assert from 'node:assert/strict'
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { eventually } from '../../harness/wait.ts'
import { Ballast, storedMode } from './ballast.ts'
import { storePath } from './store-files.ts'

const timeout = 240_000
const configuration = [...storedMode, 'snapCount=500', 'preAllocSize=256']

/**
 * Inverts one byte in every 512 of the first half of each matching file. A table file then still opens, and fails when it is read.
 * The file is replaced, so its hard links stay intact.
 */
function damage(member: EnsembleMember, pattern: string): void {
  const paths = globSync(join(storePath(member), pattern))
  assert.ok(paths.length > 0, `no file matches ${pattern}`)
  for (const path of paths) {
    const bytes = readFileSync(path)
    for (let at = 16; at < bytes.length / 2; at += 512) bytes[at] = ~bytes[at]!
    rmSync(path)
    writeFileSync(path, bytes)
  }
}

function awaitExit(member: EnsembleMember): Promise<true> {
  const wait = { what: `${member.name} to exit`, timeoutMs: 60_000, explain: () => member.log() }
  return eventually(wait, () => !member.isRunning || undefined)
}

test('a standalone server with a damaged store', { timeout }, async (t) => {
  await using ensemble = await Ensemble.start({ voters: ['quorate'], configuration }, [1])
  const server = ensemble.member(1)
  const ballast = new Ballast('/ballast', 3_000)
  await ballast.write(server.port)

  async function recoversFromCheckpoint(): Promise<void> {
    await server.start()
    await server.awaitServing()
    await server.program.awaitOutput(/STORE_SKIPPED/)
    await ballast.verify(server.port)
  }

  await t.test('restores a checkpoint if the store does not open', async () => {
    await server.kill()
    damage(server, 'db/MANIFEST-*')
    await recoversFromCheckpoint()
  })

  await t.test(
    'restarts at a damaged block instead of answering NoNode, and recovers',
    async () => {
      await server.kill()
      damage(server, 'db/*.sst')
      await server.start()
      // The start finds the damage if it reads a damaged block. Otherwise a client's read does.
      await server.awaitServing()
      const failure = await ballast.verify(server.port).catch((error: unknown) => error)
      assert.ok(!(failure instanceof assert.AssertionError), String(failure))
      if (failure === undefined) {
        await server.program.awaitOutput(/STORE_SKIPPED/)
        return
      }
      await server.program.awaitOutput(/cannot read the store[^]*DAMAGE_RESTART[^]*STORE_SKIPPED/)
      await server.awaitServing()
      await ballast.verify(server.port)
    },
  )

  await t.test('refuses to start if every checkpoint is damaged too', async () => {
    await server.kill()
    damage(server, '*/MANIFEST-*')
    await server.start()
    await awaitExit(server)
    assert.match(server.log(), /neither the store nor any of its checkpoints can be read/)
  })
})

test(
  'a member without a readable store or checkpoint gets the tree from the leader',
  { timeout },
  async () => {
    await using ensemble = await Ensemble.start({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration,
    })
    const ballast = new Ballast('/ballast', 1_000)
    const member = ensemble.member(1)
    await ballast.write(member.port)
    await member.kill()
    damage(member, '*/MANIFEST-*')
    await member.start()
    await member.awaitServing()
    await member.program.awaitOutput(/STORE_LOST[^]*STORE_REPAIRED/)
    await ballast.verify(member.port)
  },
)
