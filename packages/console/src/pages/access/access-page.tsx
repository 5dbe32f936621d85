/** Who may use which subtree, and whether that is enforced. */
import type {
  Access,
  AccessChange,
  AccessMode,
  AccessReport,
} from '@quorate/admin/v1/contract/access'
import { useState } from 'preact/hooks'
import { mayAdminister } from '../../api/identity.ts'
import { useResource } from '../../api/use-resource.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { OwnSubtrees } from '../../components/own-subtrees.tsx'
import { Page } from '../../components/page.tsx'
import { Loaded } from '../../components/states.tsx'
import { toast } from '../../components/toast.tsx'
import { formatPlural } from '../../format/format.ts'
import { Report, Rules } from './access-lists.tsx'
import { Warnings } from './affected-clients.tsx'
import { type Change, ChangeDialog, ResultDialog } from './change-dialog.tsx'
import { modeEffects, setMode } from './changes.tsx'

const refreshMs = 5_000
/** Each report reads every watch on every member. */
const reportRefreshMs = 60_000
const modes = ['off', 'report', 'enforce'] as const
const tones = { off: 'neutral', report: 'info', enforce: 'good' } as const

export function AccessPage() {
  const [change, propose] = useState<Change>()
  // It is kept here, so that a generated password appears even if its form was closed meanwhile.
  const [result, setResult] = useState<AccessChange>()
  const access = useResource('GET /v1/access', { refreshMs })
  const mode = access.data?.mode ?? 'off'
  const report = useResource(mode === 'off' ? undefined : 'GET /v1/access/report', {
    refreshMs: reportRefreshMs,
  })
  const reload = (): void => [access, report].forEach((it) => it.reload())
  const onClose = (): void => propose(undefined)
  const onChanged = (answer: AccessChange): void => {
    onClose()
    const message = messageOf(answer)
    if ((answer.password ?? answer.impact) === undefined && answer.warnings.length === 0)
      toast(message)
    else setResult({ ...answer, message })
  }
  const switchTo = (next: AccessMode, rules: Access) =>
    next !== mode && (
      <Button onClick={() => propose(setMode(next, risksOf(next, rules, report.data)))}>
        Switch to {next}
      </Button>
    )
  return (
    <Page title="Access" description="Users, and the subtrees that they may read or write.">
      <OwnSubtrees page="tree" />
      <Loaded resource={access}>
        {(rules) => (
          <>
            <Card
              title={['Mode ', <Badge tone={tones[mode]}>{mode}</Badge>]}
              actions={mayAdminister.value && modes.map((it) => switchTo(it, rules))}
            >
              <div class="stack">
                {modeEffects[mode]}
                <Warnings
                  texts={report.data?.openRisks?.map((it) => `Open risk: ${it.message}`) ?? []}
                />
              </div>
            </Card>
            <Rules {...rules} propose={propose} />
          </>
        )}
      </Loaded>
      {mode !== 'off' && (
        <Loaded resource={report}>{(data) => <Report {...data} {...{ propose, reload }} />}</Loaded>
      )}
      {change && <ChangeDialog {...{ change, reload, onChanged, onClose }} />}
      {result && <ResultDialog {...result} onClose={() => setResult(undefined)} />}
    </Page>
  )
}

function messageOf({ message, endedSessionCount: count }: AccessChange): string {
  return count === undefined ? message : `${message} Ended ${formatPlural(count, 'session')}.`
}

function risksOf(next: AccessMode, { mode, grants }: Access, report?: AccessReport): string[] {
  if (next !== 'enforce')
    return mode === 'enforce' ? ['Grants stop keeping applications apart.'] : []
  return [
    grants.length === 0 && 'There are no grants, so every application will lose its access.',
    !report && 'There is no report yet. Use the “report” mode first, to see what would fail.',
    report && report.refusals.length > 0 && 'The report lists requests that will fail from now on.',
    report &&
      report.omittedCount + report.unaskedServerIds.length > 0 &&
      'The report is incomplete.',
  ].filter((it) => typeof it === 'string')
}
