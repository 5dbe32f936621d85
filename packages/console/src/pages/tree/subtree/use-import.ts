/** The steps of an import or a copy: a preview, and then exactly the changes that it showed. */
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { Import } from '@quorate/admin/v1/contract/subtree'
import { useState } from 'preact/hooks'
import { toast, toastFailure } from '../../../components/toast.tsx'
import { useWrite, type Write } from '../../../components/use-write.tsx'
import { formatCount, formatPlural } from '../../../format/format.ts'
import { type ExportedFile, importFile } from './subtree-files.ts'
import { useClosing } from './use-closing.ts'

export type Existing = 'skip' | 'overwrite'
/** Exactly this file is imported, also if the source of a copy has changed since. */
type Source = Pick<ExportedFile, 'file' | 'warnings'>

/** The choice for existing nodes belongs to one preview, and ends with it. */
export interface Plan {
  readonly source: Source
  readonly existing: Existing
  readonly report: Import
}

export interface ImportParts {
  readonly target: string
  /** "copy" or "import". */
  readonly noun: string
  readonly sourceOf: (signal: AbortSignal) => Promise<Source>
  /** It is not called if the dialog was closed, because the user may be doing something else by then. */
  readonly onDone: () => void
}

export interface ImportSteps extends Pick<Write, 'isBusy' | 'error'> {
  readonly plan: Plan | undefined
  /** Whether the running or failed step is the import itself. */
  readonly isWriting: boolean
  readonly next: () => void
  readonly choose: (existing: Existing) => void
  readonly discard: () => void
}

export function useImport({ target: path, noun, sourceOf, onDone }: ImportParts): ImportSteps {
  const [plan, setPlan] = useState<Plan>()
  const [isWriting, setWriting] = useState(false)
  const { isBusy, error, run, reset } = useWrite(() => {})
  const { signal, quietly } = useClosing()
  const start = (writes: boolean, step: () => Promise<void>): void => {
    if (isBusy) return
    setWriting(writes)
    const attempt = (): Promise<void> =>
      step().catch((failure: unknown) => {
        setPlan(undefined)
        if (writes && signal.aborted && failure instanceof ApiError)
          toastFailure(`The ${noun} to ${path} did not complete. ${failure.message}`)
        throw failure
      })
    run(quietly(attempt))
  }
  const preview = async (source: Source, existing: Existing): Promise<void> => {
    const report = await importFile(source.file, { path, existing, preview: true }, signal)
    setPlan({ source, existing, report })
  }
  const write = async ({ source, existing, report }: Plan): Promise<void> => {
    const done = await importFile(source.file, { path, existing, plan: report.plan })
    const changed =
      existing === 'overwrite' ? ` and overwrote ${formatCount(done.different.count)}` : ''
    toast(`Created ${formatPlural(done.created.count, 'node')}${changed}`)
    if (!signal.aborted) onDone()
  }
  return {
    plan,
    isBusy,
    error,
    isWriting,
    next() {
      if (plan === undefined) start(false, async () => preview(await sourceOf(signal), 'skip'))
      else if (plan.report.refused.count === 0) start(true, () => write(plan))
    },
    choose: (existing) =>
      start(false, () => {
        setPlan({ ...plan!, existing })
        return preview(plan!.source, existing)
      }),
    discard() {
      setPlan(undefined)
      reset()
    },
  }
}
