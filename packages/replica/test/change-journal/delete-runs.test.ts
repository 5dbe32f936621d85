import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aclOf, create, JournalServer, remove } from './journal-fixture.ts'

function subtree(top: string, count = 12, digits = 1): string[] {
  return [
    top,
    ...Array.from({ length: count }, (_, at) => `${top}/${String(at).padStart(digits, '0')}`),
  ]
}

function serverWith(paths: readonly string[]): JournalServer {
  const server = new JournalServer()
  server.commit(...paths.map((path) => create(path)))
  return server
}

function runsOf({ journal }: JournalServer): string[] {
  return journal.deleteRuns().map((it) => `${it.path} ${it.count} ${it.isPathDeleted}`)
}

test('a run has the deepest common path, within one top-level node', () => {
  const paths = [...subtree('/a/é'), ...subtree('/a/éé'), ...subtree('/ab')]
  const server = serverWith(['/a', ...paths])
  server.commit(...paths.toReversed().map(remove))
  assert.deepEqual(runsOf(server), ['/ab 13 true', '/a 26 false'])
})

test('a pause or a re-created subtree starts another run', () => {
  const paths = subtree('/a', 24)
  const removals = paths.toReversed().map(remove)
  const server = serverWith(paths)
  server.commit(...removals, ...paths.map((path) => create(path)), ...removals.slice(0, 12))
  server.wallMs += 11_000
  server.commit(...removals.slice(12))
  assert.deepEqual(runsOf(server), ['/a 25 true', '/a 12 false', '/a 13 true'])
})

test('consumers are not listed, but the delete of a whole queue is', () => {
  const queue = subtree('/queue', 30, 10)
  const server = serverWith(['/jobs', ...queue])
  for (const path of subtree('/jobs', 30).slice(1)) server.commit(create(path), remove(path))
  server.commit(...queue.slice(1).map(remove))
  assert.deepEqual(runsOf(server), [])
  server.commit(remove('/queue'))
  assert.deepEqual(runsOf(server), ['/queue 31 true'])
})

test('many small runs do not displace a large one', () => {
  const paths = [
    ...Array.from({ length: 70 }, (_, at) => subtree(`/s${at}`)).flat(),
    ...subtree('/large', 50),
  ]
  const server = serverWith(paths)
  server.commit(...paths.toReversed().map(remove))
  assert.deepEqual([runsOf(server).length, runsOf(server)[0]], [64, '/large 51 true'])
})

test('a run with too many ACLs keeps none', () => {
  const server = new JournalServer()
  const paths = subtree('/a', 20)
  server.commit(...paths.map((it) => create(it, '', aclOf(it))), ...paths.toReversed().map(remove))
  assert.equal(server.journal.deleteRuns()[0].acls, undefined)
})

test('a run expires with its changes', () => {
  const server = serverWith([...subtree('/old'), ...subtree('/new')])
  for (const top of ['/old', '/new']) {
    server.commit(...subtree(top).toReversed().map(remove))
    server.wallMs += 4 * 86_400_000
    server.journal.ticked()
  }
  assert.deepEqual(runsOf(server), ['/new 13 true'])
})
