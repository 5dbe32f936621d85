/** Renders the index of docs/adr from each record's title and status. */
import { filesBelow, readText } from './repository.ts'

export interface DecisionRecord {
  readonly file: string
  readonly title: string
  readonly status: string
}

function decisionRecords(): readonly DecisionRecord[] {
  return filesBelow('docs/adr', '.md')
    .filter((file) => !file.endsWith('/README.md'))
    .map((file) => decisionRecord(file, readText(file)))
}

/** @throws Error when the record lacks its title (`# NNNN …`) or its `Status:` line */
export function decisionRecord(file: string, text: string): DecisionRecord {
  const title = /^# (\d{4} .+)$/m.exec(text)?.[1]
  const status = /^Status: (.+)$/m.exec(text)?.[1]
  if (title === undefined || status === undefined) {
    throw new Error(`${file} lacks a title "# NNNN …" or a line "Status: …"`)
  }
  return { file, title, status }
}

export function renderDecisionIndex(): string {
  const items = decisionRecords().map(({ file, title, status }) => {
    const item = `- [${title}](${file.replace('docs/adr/', '')})`
    return status.startsWith('accepted') ? item : `${item}, ${status}`
  })
  return items.join('\n')
}
