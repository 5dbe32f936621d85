/** `quorate accept-loss`: lets a damaged server continue with the data that is intact. */
import { acceptLoss, type LossRequest } from '@quorate/data-tools/accept-loss/accept-loss'
import type { ReplicaLoss } from '@quorate/data-tools/accept-loss/replica-loss'
import { printableText } from '@quorate/log/tools/printable-text'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { type Command, defineCommand } from '../arguments/command.ts'
import { defineSyntax, type Syntax } from '../arguments/syntax.ts'
import { startProgress } from '../terminal/progress.ts'
import { runDiscard } from './discard-report.ts'

interface Arguments extends LossRequest {
  readonly discards: boolean
}

const syntax: Syntax<Arguments> = defineSyntax({
  name: 'accept-loss',
  usage: ['ZOO.CFG|DATADIR[:LOGDIR] [options]'],
  description: `Lets a stopped server with damaged files continue with the longest part of its
history that has no gap. Acknowledged writes after that part are lost, unless a
running peer has them. Replaced files are kept as damaged.N.NAME.

Use it only if no quorum of other servers can repair this one, and its files cannot be put
back. On a server with intact data that waits for absent voters (VOTER_EMPTIED), the
command ends the wait and discards no data. It also lets a server start from a snapshot
that you have copied without its logs.`,
  operandsMax: 1,
  options: {
    'dry-run': { help: 'show what is lost and what would change' },
    discard: {
      help: 'if "quorate status" shows two histories, give up the one on this server: its files move to version-2/replaced-N, and it takes the other history when it starts',
    },
    'consensus-id': {
      value: '[GROUP=]ID',
      multiple: true,
      read: readConsensusId,
      help: "with Raft or Paxos, the clusterId in another member's consensusState file, if this server has lost its own file; can be repeated",
    },
  },
  examples: ['zoo.cfg --dry-run', 'zoo.cfg', 'zoo.cfg --discard'],
  exitCodes: {
    0: 'the server can start, or the plan was printed',
    1: 'the command failed or was refused',
    2: 'invalid arguments',
  },
  parse(values, [server]): Arguments {
    if (server === undefined)
      throw new Error('No server was given. Name its zoo.cfg or its data directory')
    if (values.discard && values['consensus-id'].length > 0)
      throw new Error('--discard gives up the consensus ID. Omit --consensus-id')
    return {
      server,
      discards: values.discard,
      isDryRun: values['dry-run'],
      clusterIdByGroup: new Map(values['consensus-id']),
    }
  },
})

export const run: Command = defineCommand(syntax, async (request, { say }) => {
  if (request.discards) return await runDiscard(request, say)
  await acceptLoss(request, { startProgress }, (losses) => {
    for (const line of losses.flatMap(linesOf)) say(printableText(line))
    if (losses.some(({ kept }) => kept.mayHaveLost))
      say('Restart the clients that may have seen lost writes.')
  })
  say(
    request.isDryRun
      ? 'Dry run: nothing was changed.'
      : 'Done. Start every peer that has data, and then this server.',
  )
})

function* describe({
  problem,
  kept,
  engineFiles,
  evidence,
  number,
}: ReplicaLoss): Generator<string> {
  const [last, highest] = [kept.lastZxid, kept.highestZxid].map((zxid) => `0x${formatZxid(zxid)}`)
  if (problem !== undefined) yield `Damage: ${problem}`
  yield kept.lastZxid === 0 ? 'Kept: an empty tree' : `Kept: all transactions up to zxid ${last}`
  if (last !== highest) yield `Lost: the transactions after ${last}, up to at least ${highest}`
  else yield kept.mayHaveLost ? `Lost: any transactions after ${last}` : 'Lost: nothing'
  if (problem !== undefined) yield 'Replace: the snapshots, the logs and any store'
  for (const [name, text] of engineFiles)
    yield `Write: ${name} (${text.trimEnd().replaceAll('\n', ' ')})`
  if (problem !== undefined || engineFiles.length > 0)
    yield `Originals: damaged.${number}.* in their folders`
  if (evidence.length > 0) yield `Remove: ${evidence.join(', ')}`
}

function linesOf(loss: ReplicaLoss): readonly string[] {
  return [loss.replica.dataDir, ...Array.from(describe(loss), (line) => `  ${line}`)]
}

function readConsensusId(text: string): readonly [group: number, id: string] {
  const [, group = '0', id] = /^(?:(\d{1,9})=)?([0-9a-f]{16})$/.exec(text) ?? []
  if (id !== undefined) return [Number(group), id]
  throw new Error(
    `--consensus-id ${text} is not valid. Expected 16 hexadecimal digits, after GROUP= for a data group`,
  )
}
