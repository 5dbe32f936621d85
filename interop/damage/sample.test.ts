/** The cells of the damage matrix that every CI run includes. */
import { test } from 'node:test'
import { onAlternateRoles, testCells } from './cells.ts'

const timeout = 300_000

test('Zab with the tree in memory', { timeout }, (t) =>
  testCells(
    t,
    {},
    {
      besideQuorum: [
        ['leader', ['older log', 'lost tail']],
        ['leader', ['only snapshot', 'zeroed block']],
        ['leader', ['data directory', 'missing']],
      ],
      besideLagging: onAlternateRoles([
        ['newest log', 'flipped bit in the last record'],
        ['data and log directory', 'missing'],
      ]),
    },
  ),
)

test('Raft with RocksDB', { timeout }, (t) =>
  testCells(
    t,
    { consensus: 'raft', isStored: true },
    {
      besideQuorum: [
        ['follower', ['consensusState', 'flipped bit']],
        ['follower', ['data directory', 'missing']],
      ],
      besideLagging: [['leader', ['log directory', 'missing']]],
    },
  ),
)
