/** The form that sets or replaces a limit. */
import type { LimitSetting, LimitSubject } from '@quorate/admin/v1/contract/traffic'
import { useState } from 'preact/hooks'
import { request } from '../../api/request.ts'
import { Confirmation } from '../../components/confirmation.tsx'
import { Field } from '../../components/field.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { toast } from '../../components/toast.tsx'
import { useWrite, WriteError } from '../../components/use-write.tsx'

export interface LimitDialogProps {
  /** The first is selected. Another one appears when the user selects its kind. */
  readonly subjects: readonly LimitSubject[]
  readonly limits: readonly LimitSetting[]
  readonly reload: () => void
  readonly onClose: () => void
}

type Measure = (typeof measures)[number]['key']

interface Draft extends LimitSubject {
  readonly texts: Partial<Record<Measure, string>>
  readonly isReportOnly: boolean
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

const isAmount = (text = ''): boolean => /^\s*(?:\d+(?:\.\d+)?)?\s*$/.test(text)

export function LimitDialog({ subjects, limits, reload, onClose }: LimitDialogProps) {
  const existing = ({ kind, subject }: LimitSubject) =>
    limits.find((it) => it.kind === kind && it.subject === subject)
  const draftFor = (kind: Draft['kind']): Draft => {
    const subject = subjects.find((it) => it.kind === kind)?.subject ?? ''
    const limit = existing({ kind, subject })
    const texts = measures.map(
      ({ key, unit }) =>
        [key, limit?.[key] === undefined ? '' : String(limit[key] / unit)] as const,
    )
    return {
      kind,
      subject,
      texts: Object.fromEntries(texts),
      isReportOnly: limit?.isReportOnly ?? false,
    }
  }
  const [draft, setDraft] = useState(() => draftFor(subjects[0]?.kind ?? 'path'))
  const { kind, subject, texts, isReportOnly } = draft
  const given = measures.filter(({ key }) => texts[key]?.trim())
  const write = useWrite(reload)
  const change = async (): Promise<void> => {
    const amounts = given.map(
      ({ key, unit }) => [key, Math.round(Number(texts[key]) * unit)] as const,
    )
    const { warning } = await request('PUT /v1/limits', {
      body: { kind, subject, isReportOnly, ...Object.fromEntries(amounts) },
    })
    toast(warning === undefined ? 'The limit is set' : `The limit is set. ${warning}`)
  }
  return (
    <Confirmation
      title="Set a limit"
      action={existing(draft) ? 'Replace the limit' : 'Set the limit'}
      isDisabled={
        subject === '' || given.length === 0 || !given.every(({ key }) => isAmount(texts[key]))
      }
      {...{ write, change, onClose }}
    >
      <div class="row">
        <Segmented
          label="Kind"
          options={kinds}
          value={kind}
          onChange={(it) => setDraft(draftFor(it))}
        />
      </div>
      <Field label="Subject" hint={kinds.find(({ value }) => value === kind)!.hint}>
        <input
          class="mono"
          spellcheck={false}
          value={subject}
          onInput={(event) => setDraft({ ...draft, subject: event.currentTarget.value })}
        />
      </Field>
      <MeasureFields draft={draft} onChange={setDraft} />
      <p class="muted">
        Each server enforces the limit on its own clients. A rate delays requests. A count or size
        makes them fail with QuotaExceeded. Superusers are exempt.
      </p>
      <WriteError title="The limit was not set" error={write.error} />
    </Confirmation>
  )
}

function MeasureFields({
  draft,
  onChange,
}: {
  readonly draft: Draft
  readonly onChange: (draft: Draft) => void
}) {
  const { texts } = draft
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
                onChange({ ...draft, texts: { ...texts, [key]: event.currentTarget.value } })
              }
            />
          </Field>
        ))}
      </div>
      <label class="row">
        <input
          type="checkbox"
          checked={draft.isReportOnly}
          onChange={(event) => onChange({ ...draft, isReportOnly: event.currentTarget.checked })}
        />
        Only report what exceeds the limit
      </label>
    </>
  )
}
