import assert from 'node:assert/strict'
import { it } from 'node:test'
import { runChecked } from '../../../../harness/run-program.ts'

const source = import.meta.resolve('../../src/four-letter-words/java-text.ts')

function epochIn(zone: string, setup = ''): Promise<string> {
  const script = `${setup}; process.stdout.write((await import('${source}')).javaDate(0))`
  return runChecked(['env', `TZ=${zone}`, 'LC_ALL=C', process.execPath, '-e', script])
}

it('formats a date in UTC without loading locale data', async () => {
  assert.equal(await epochIn('UTC', 'delete Intl.DateTimeFormat'), 'Thu Jan 01 00:00:00 UTC 1970')
})

it('names another time zone', async () => {
  assert.equal(await epochIn('America/New_York'), 'Wed Dec 31 19:00:00 EST 1969')
})
