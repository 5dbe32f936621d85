/** The output of `quorate accept-loss --discard`. */
import type { LossRequest } from '@quorate/data-tools/accept-loss/accept-loss'
import { discardLedger } from '@quorate/data-tools/accept-loss/discard-ledger'
import type { LedgerDiscard } from '@quorate/data-tools/accept-loss/ledger-discard'
import { printableText } from '@quorate/log/tools/printable-text'
import { formatZxid } from '@quorate/protocol/txn/zxid'

export async function runDiscard(request: LossRequest, say: (line: string) => void): Promise<void> {
  await discardLedger(request, (discard) => {
    say(printableText(discard.replica.dataDir))
    for (const line of describe(discard)) say(printableText(`  ${line}`))
  })
  say(
    request.isDryRun
      ? 'Dry run: nothing was changed.'
      : 'Done. Discard this history on every other server that has it. Then, while the servers with the chosen history run, start this one, and restart the clients.',
  )
}

function* describe(discard: LedgerDiscard): Generator<string> {
  const { highestZxid, hasGroups, engineFiles, folders } = discard
  const groups = hasGroups ? ', and all data groups' : ''
  yield `Discard: all transactions, up to at least zxid 0x${formatZxid(highestZxid)}${groups}`
  for (const [name, text] of engineFiles)
    yield `Write: ${name} (${text.trimEnd().replaceAll('\n', ' ')})`
  yield `Originals: ${folders.join(' and ')}`
}
