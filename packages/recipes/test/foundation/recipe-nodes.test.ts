/** Recipes' own nodes, each beside an ordinary node that resembles it. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatRecord } from '../../src/firing/firing-record.ts'
import { type ListedChild, recipeNodesAmong } from '../../src/foundation/recipe-nodes.ts'

const uuid = '0f8fad5b-d9cb-469f-a165-70867728950e'
const item = 'entry-100-0000000007'
const record = formatRecord({ forgottenUpTo: '設'.repeat(128), firings: [] })

function parent(name: string, ...childNames: string[]): ListedChild {
  return { name, type: 'persistent', data: null, version: 0, childNames }
}

function file(name: string, text: string): ListedChild {
  return { ...parent(name), data: utf8Encode(text) }
}

function typed(name: string, type: ListedChild['type']): ListedChild {
  return { ...parent(name), type }
}

const own: Readonly<Record<string, readonly ListedChild[]>> = {
  'nodes that are not persistent': [
    typed('a', 'ephemeral'),
    typed('b', 'container'),
    typed('c', 'ttl'),
  ],
  "a configuration's history": [parent('history', '0000000000', '0000000001')],
  "a job's record": [file('firings', record)],
  "a job's record and clock": [file('firings', record), parent('firings-clock')],
  'the nodes of a job without firings': [parent('firings'), file('firings-clock', '')],
  'queue items': [file('qn-0000000001', 'a'), file('qn--000000001', 'b'), file(item, 'c')],
  'a locking queue without consumers': [parent('entries', item)],
  'a locking queue': [parent('entries', item), parent('taken', item)],
  'an empty locking queue': [parent('entries'), parent('taken')],
  'a semaphore': [parent('locks'), parent('leases', `_c_${uuid}-lease-0000000003`)],
  'a partitioner': [parent('locks', 'shard-1'), parent('party', `${uuid.replaceAll('-', '')}-a`)],
  'a partitioner without members': [parent('locks', 'shard-1'), parent('party')],
  'an open double barrier': [parent('ready'), typed(uuid, 'ephemeral')],
  'the TTL child that Apache ZooKeeper reports as persistent': [{ ...parent('touch'), version: 3 }],
}

const names = [
  'history',
  'firings',
  'firings-clock',
  'entries',
  'taken',
  'locks',
  'leases',
  'party',
  'ready',
  'touch',
]
const ordinary: Readonly<Record<string, readonly ListedChild[]>> = {
  "files with recipes' names": names.map((name) => ({
    ...file(name, '{"version":1}'),
    version: 2,
  })),
  "directories with recipes' names": names.map((name) => parent(name, 'a.json')),
  'a history of times': [parent('history', '1799031600', '2027010901')],
  'names that resemble those of items': [
    file('qn-1', ''),
    file('faqn-0000000001', ''),
    file('entry-0000000001', ''),
  ],
  'an empty file beside a directory of locks': [parent('locks', 'door.json'), file('leases', '')],
}

describe('recipeNodesAmong', () => {
  for (const [title, children] of Object.entries(own))
    it(`recognises ${title}`, () => {
      const found = recipeNodesAmong([...children, file('settings', '{}')])
      assert.deepEqual(
        [...found],
        children.map(({ name }) => name),
      )
    })

  for (const [title, children] of Object.entries(ordinary))
    it(`passes over ${title}`, () => assert.deepEqual([...recipeNodesAmong(children)], []))

  it("passes over a single empty file with a recipe's name, also beside an ephemeral node", () => {
    for (const name of names)
      assert.deepEqual(
        [...recipeNodesAmong([file(name, ''), typed('web-1', 'ephemeral')])],
        ['web-1'],
      )
  })
})
