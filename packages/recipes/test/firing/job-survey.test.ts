import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms } from '@quorate/client/core'
import { surveyJobs, type SurveyLimits } from '../../src/firing/job-survey.ts'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { Mutex, oncePerFiring } from '../../src/index.ts'
import { until } from '../../../../harness/wait.ts'
import { other, path, useTwoClients, zk } from '../support/shared-server.ts'

useTwoClients()

const unreadable = [
  { perms: Perms.all & ~Perms.read & ~Perms.admin, id: { scheme: 'world', id: 'anyone' } },
]

function survey(root: string, limits: Partial<SurveyLimits> = {}) {
  return surveyJobs(bytesClient(zk), root, { nodesMax: 100, depthMax: Infinity, ...limits })
}

async function outcomes(): Promise<string[]> {
  return (await survey(path)).jobs[0].firings.map(({ key, outcome }) => `${key} ${outcome}`)
}

async function namesBelow(limits?: Partial<SurveyLimits>): Promise<string[]> {
  return (await survey(path, limits)).jobs.map((job) => job.path.slice(path.length + 1))
}

async function fire(...names: string[]): Promise<void> {
  for (const name of names) await oncePerFiring(zk, `${path}/${name}`).run(1, () => {})
}

describe('a survey of jobs', { timeout: 20_000 }, () => {
  it('tells running and waiting firings from one without a node in the lock', async () => {
    for (const [key, id] of ['dead', 'holder', 'waiter'].entries())
      await oncePerFiring(zk, path, { id }).claim(key)
    const held = await new Mutex(zk, path, { id: 'holder' }).acquire()
    const waiting = new Mutex(other, path, { id: 'waiter' }).run(() => {})
    await until(async () => (await outcomes()).includes('2 waiting'))
    assert.deepEqual(await outcomes(), ['2 waiting', '1 running', '0 unfinished'])
    await held.release()
    await waiting
    assert.deepEqual(await outcomes(), ['2 unfinished', '1 unfinished', '0 unfinished'])
  })

  it('does not mistake a restarted process with the same ID for the one that died', async () => {
    const job = oncePerFiring(zk, path, { id: 'pod:1', noOverlap: true })
    await job.claim(1)
    await job.run(2, async () => assert.deepEqual(await outcomes(), ['2 running', '1 unfinished']))
    await using _ = await new Mutex(zk, path, { id: 'pod:1' }).acquire()
    assert.deepEqual(await outcomes(), ['2 succeeded', '1 unfinished'])
  })

  it('finds jobs at any depth, also below a job and with the name "firings"', async () => {
    await fire('team/b', 'a', 'a/weekly', 'firings')
    assert.deepEqual(await namesBelow(), ['a', 'a/weekly', 'firings', 'team/b'])
    assert.deepEqual(await namesBelow({ depthMax: 1 }), ['a', 'firings'])
  })

  it("gives the same result for a job's record as for the job", async () => {
    await fire('a')
    assert.deepEqual(await survey(`${path}/a/firings`), await survey(`${path}/a`))
  })

  it('is partial only if its limit leaves out a node', async () => {
    await fire('a', 'b', 'c')
    assert.equal((await survey(path, { nodesMax: 4 })).isPartial, false)
    assert.equal((await survey(path, { nodesMax: 3 })).isPartial, true)
    assert.deepEqual(await namesBelow({ nodesMax: 3 }), ['a', 'b'])
  })

  it('continues past unreadable and invalid nodes, and reports them', async () => {
    await fire('closed/job', 'denied', 'good', 'invalid')
    await zk.setAcl(`${path}/closed`, unreadable)
    await zk.setAcl(`${path}/denied/firings`, unreadable)
    await zk.set(`${path}/invalid/firings`, '[]')
    const { jobs, deniedCount } = await survey(path)
    assert.deepEqual(
      jobs.map(({ problem }) => problem),
      ['denied', null, 'invalid'],
    )
    assert.equal(deniedCount, 1)
  })

  it('shows the firings of a job whose lock is unreadable', async () => {
    await oncePerFiring(zk, path).claim(1)
    await zk.setAcl(path, unreadable)
    assert.deepEqual(await outcomes(), ['1 unfinished'])
  })
})
