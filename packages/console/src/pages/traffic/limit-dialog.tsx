/** The form that adds or changes a limit. It replaces only a limit that it has shown. */
import { trimStrays } from '@quorate/admin/v1/client/stray-characters'
import type { LimitSetting, LimitSubject } from '@quorate/admin/v1/contract/traffic'
import { useState } from 'preact/hooks'
import { meantName, meantPath } from '../../api/pasted-text.ts'
import { request } from '../../api/request.ts'
import { Button } from '../../components/button.tsx'
import { Confirmation } from '../../components/confirmation.tsx'
import { Field } from '../../components/field.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Notice } from '../../components/states.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'
import { measuresOf } from './limits-card.tsx'

export interface LimitDialogProps {
  /** The first is selected. Another one appears when the user selects its kind. */
  readonly subjects: readonly LimitSubject[]
  /** The limit to change, also if it gets another subject. Without it, the form adds to the limit of its subject. */
  readonly changed?: LimitSetting
  readonly limits: readonly LimitSetting[]
  readonly reload: () => void
  readonly onClose: () => void
}

type Measure = (typeof measures)[number]['key']

interface Draft extends LimitSubject {
  /** The limit that is replaced, as it was when the form read it. It fills the fields that the user has not touched. */
  readonly base: LimitSetting | undefined
  readonly texts: Partial<Record<Measure, string>>
  readonly isReportOnly?: boolean
}

const kinds = [
  {
    value: 'identity',
    label: 'Identity',
    hint: 'user:NAME, digest:USER, sasl:PRINCIPAL or x509:SUBJECT',
  },
  { value: 'address', label: 'Address', hint: 'An IP address, or a range such as 10.1.0.0/16' },
  { value: 'path', label: 'Path', hint: 'The root of a subtree, such as /jobs' },
] as const

const measures = [
  { key: 'requestsPerSecond', label: 'Requests per second', unit: 1 },
  { key: 'bytesPerSecond', label: 'KiB per second', unit: 1_024 },
  { key: 'sessions', label: 'Connected sessions', unit: 1 },
  { key: 'watches', label: 'Watches per session', unit: 1 },
  { key: 'valueBytes', label: 'KiB per value', unit: 1_024 },
] as const

const isAmount = (text: string): boolean => /^\s*(?:\d+(?:\.\d+)?)?\s*$/.test(text)

/** What the fields show. */
function shownOf({ base, texts, isReportOnly = base?.isReportOnly ?? false }: Draft) {
  const stored = measures.map(({ key, unit }) => [
    key,
    base?.[key] === undefined ? '' : String(base[key] / unit),
  ])
  return {
    texts: { ...(Object.fromEntries(stored) as Record<Measure, string>), ...texts },
    isReportOnly,
  }
}

/** Leaves out the current use of a listed limit. */
function settingOf(limit: LimitSetting | undefined): LimitSetting | null {
  if (limit === undefined) return null
  const { kind, subject, isReportOnly } = limit
  const amounts = measures.map(({ key }) => [key, limit[key]] as const)
  return { kind, subject, isReportOnly, ...Object.fromEntries(amounts) }
}

async function save(draft: Draft, offered: string): Promise<void> {
  const { kind, base } = draft
  const { texts, isReportOnly } = shownOf(draft)
  const subject = await (kind === 'path' ? meantPath : meantName)(draft.subject, offered)
  const amounts = measures
    .filter(({ key }) => texts[key].trim())
    .map(({ key, unit }) => [key, Math.round(Number(texts[key]) * unit)] as const)
  const replaces = settingOf(base)
  const { warning } = await request('PUT /v1/limits', {
    body: { kind, subject, isReportOnly, ...Object.fromEntries(amounts), replaces },
  })
  toast(warning === undefined ? 'The limit is set' : `The limit is set. ${warning}`)
}

export function LimitDialog({ subjects, changed, limits, reload, onClose }: LimitDialogProps) {
  const existing = ({ kind, subject }: LimitSubject) =>
    limits.find((it) => it.kind === kind && it.subject === subject)
  const offered = (kind: Draft['kind']): string =>
    subjects.find((it) => it.kind === kind)?.subject ?? ''
  const target = (kind: Draft['kind'], subject = offered(kind)) => ({
    kind,
    subject,
    base: changed ?? existing({ kind, subject }),
  })
  const [draft, setDraft] = useState<Draft>({ ...target(subjects[0]?.kind ?? 'path'), texts: {} })
  const { kind, subject, base } = draft
  const write = useWrite(reload)
  const retarget = (next: Pick<Draft, 'kind' | 'subject' | 'base'>): void => {
    setDraft({ ...draft, ...next, ...(changed && { base }) })
    write.reset()
  }
  const given = Object.values(shownOf(draft).texts).filter((it) => it.trim())
  const current = existing(base ?? draft) ?? existing({ kind, subject: trimStrays(subject) })
  const isRefused = write.error?.code === (base ? 'SETTING_CHANGED' : 'SETTING_EXISTS')
  const isOutdated =
    isRefused && JSON.stringify(settingOf(current)) !== JSON.stringify(settingOf(base))
  const rebase = (): void => {
    setDraft({ ...draft, base: current })
    write.reset()
  }
  return (
    <Confirmation
      title={changed ? 'Change this limit' : 'Set a limit'}
      action={base ? 'Change the limit' : 'Set the limit'}
      isDisabled={subject === '' || given.length === 0 || !given.every(isAmount)}
      change={() => save(draft, base?.subject ?? offered(kind))}
      {...{ write, onClose }}
    >
      <div class="row">
        <Segmented
          label="Kind"
          options={kinds}
          value={kind}
          onChange={(it) => retarget(target(it))}
        />
      </div>
      <Field label="Subject" hint={kinds.find(({ value }) => value === kind)!.hint}>
        <input
          class="mono"
          spellcheck={false}
          value={subject}
          onInput={(event) => retarget(target(kind, event.currentTarget.value))}
        />
      </Field>
      {base && !changed && (
        <Notice>This {kind} already has a limit. Its measures are filled in below.</Notice>
      )}
      <MeasureFields draft={draft} onChange={setDraft} />
      <p class="muted">
        Each server enforces the limit on its own clients. A rate delays requests. A count or size
        makes them fail with QuotaExceeded. Superusers are exempt.
      </p>
      {isOutdated ? (
        <Conflict current={current} onRebase={rebase} />
      ) : (
        <WriteError title="The limit was not set" error={write.error} />
      )}
    </Confirmation>
  )
}

interface ConflictProps {
  readonly current: LimitSetting | undefined
  readonly onRebase: () => void
}

function Conflict({ current, onRebase }: ConflictProps) {
  return (
    <Notice tone="warning" title="The limit was not set">
      <div class="row">
        {current
          ? `The stored limit is now ${measuresOf(current)}, and ${current.isReportOnly ? 'only reports' : 'is enforced'}.`
          : 'Somebody has removed the limit in the meantime.'}
        <Button onClick={onRebase}>Base my draft on that</Button>
      </div>
    </Notice>
  )
}

function MeasureFields({
  draft,
  onChange,
}: {
  readonly draft: Draft
  readonly onChange: (draft: Draft) => void
}) {
  const { texts, isReportOnly } = shownOf(draft)
  return (
    <>
      <div class="limit-fields">
        {measures.map(({ key, label }) => (
          <Field
            key={key}
            label={label}
            error={isAmount(texts[key]) ? undefined : 'Enter a number.'}
          >
            <input
              inputMode="decimal"
              placeholder="No limit"
              value={texts[key]}
              onInput={(event) =>
                onChange({ ...draft, texts: { ...draft.texts, [key]: event.currentTarget.value } })
              }
            />
          </Field>
        ))}
      </div>
      <label class="row">
        <input
          type="checkbox"
          checked={isReportOnly}
          onChange={(event) => onChange({ ...draft, isReportOnly: event.currentTarget.checked })}
        />
        Only report what exceeds the limit
      </label>
    </>
  )
}
