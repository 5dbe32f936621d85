import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'

const valueBytes = 65 << 20

async function storedBytes(port: number): Promise<number> {
  return Number(/zk_approximate_data_size\t(\d+)/.exec(await fourLetterWord(port, 'mntr'))![1])
}

test(
  'a value above 64 MiB is replicated by proposal, by DIFF and by SNAP, and survives restarts',
  { timeout: 120_000 },
  async (t) => {
    const settings =
      'jute.maxbuffer=104857600\ninitLimit=300\nsyncLimit=300\nmaxSessionTimeout=60000\nquorate.silentLeaderLimit=0'
    const { ensemble, leader } = await startEnsemble(t, settings)
    const [writer, late] = ensemble.ids.filter((id) => id !== leader)
    const client = await RawSession.open(ensemble.port(writer), { timeOut: 60_000 })
    assert.equal((await client.create('/small', '')).err, 0)
    await ensemble.stop(late)
    client.sendCreate('/large', 'x'.repeat(valueBytes))
    assert.equal((await client.reply(100_000)).err, 0)
    client.abandon()

    await ensemble.start(late)
    await ensemble.leader()
    assert.ok((await storedBytes(ensemble.port(late))) > valueBytes)

    await ensemble.stop(late)
    ensemble.wipe(late)
    await ensemble.start(late)
    await ensemble.leader()
    const synchronising = ensemble.log(late).lines.find(({ code }) => code === 'SYNCHRONISING')
    assert.equal(synchronising?.fields?.['kind'], 'SNAP')

    await ensemble.stopAll()
    await ensemble.startAll()
    await ensemble.leader()
    for (const id of ensemble.ids) assert.ok((await storedBytes(ensemble.port(id))) > valueBytes)
  },
)
