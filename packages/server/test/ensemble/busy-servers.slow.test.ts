/** Server processes whose event loop is blocked for much longer than the heartbeat limit. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Ensemble } from '../../../../harness/ensemble.ts'
import { createAt } from '../../../../harness/node-calls.ts'
import { QuorateProgram } from '../../../../harness/quorate-server.ts'
import { repositoryRoot } from '../../../../harness/repository.ts'
import { until } from '../../../../harness/wait.ts'
import { peerTlsSettings } from '../../../../harness/in-process-ensemble.ts'

const preload = `--import=${import.meta.resolve('./block-on-signal.ts')}`
/** Not the bundle, whose modules the preloaded file could not share. */
const main = `${repositoryRoot}/packages/cli/dist/main.js`
const kind = new QuorateProgram([process.execPath, preload, main])
const roleEnds = /^.*(LEADER_SILENT|LEADER_WITHOUT_QUORUM|LEADER_DISK_SLOW).*$/gm

it(
  'busy servers keep their roles over TLS and in group threads, but a stuck leader is replaced',
  { timeout: 240_000 },
  async () => {
    const { stores } = await peerTlsSettings()
    await using ensemble = await Ensemble.start({
      voters: [kind, kind, kind],
      configuration: [
        'sslQuorum=true',
        ...stores.split('\n'),
        'quorate.partitions=/t/*',
        'quorate.partitions.groups=1',
        'quorate.partitions.threads=true',
      ],
    })
    const { members } = ensemble
    for (const { program } of members) await program.awaitOutput(/Group 1: Server \d is/, 120_000)
    const leader = await ensemble.awaitLeader()
    const ends = (): string[] => members.flatMap((each) => each.log().match(roleEnds) ?? [])
    const before = ends()
    for (const member of members) {
      member.program.signal('SIGUSR2')
      await member.program.awaitOutput(/work done/)
      await createAt(member, `/after-${member.id}`)
    }
    assert.deepEqual(ends(), before)

    leader.program.signal('SIGWINCH')
    await until(() => ends().length > before.length)
    await leader.kill()
  },
)
