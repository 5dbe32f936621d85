/** Checks that the fixtures of several releases need: the admin API, scheduled backups and shadows. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { serverMetrics } from '../../../harness/four-letter-words.ts'
import { eventually } from '../../../harness/wait.ts'
import { superuser } from '../built-command.ts'
import type { Fixtures } from './fixtures.ts'

interface AdminCall {
  readonly login?: string
  readonly body?: object
}

/** The answers of a server that is not ready for the request yet. */
const transientStatuses = [409, 429, 503]

/** @param route such as `GET /v1/limits` */
export function callAdmin(
  fixtures: Fixtures,
  route: string,
  { login = superuser, body }: AdminCall = {},
): Promise<unknown> {
  const [method, path] = route.split(' ')
  let text = ''
  return eventually({ what: route, timeoutMs: 60_000, explain: () => text }, async () => {
    const response = await fetch(`http://127.0.0.1:${fixtures.adminPort()}${path}`, {
      method: method!,
      headers: {
        authorization: `Basic ${btoa(login)}`,
        ...(body && { 'content-type': 'application/json' }),
      },
      ...(body && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(60_000),
    })
    text = await response.text()
    if (transientStatuses.includes(response.status)) return undefined
    assert.ok(response.ok, `${route}: ${response.status} ${text}`)
    return JSON.parse(text) as unknown
  })
}

/** A new backup continues the history in the folder, and keeps the earlier ones. */
export async function assertBackupsContinue(
  fixtures: Fixtures,
  folder: string,
  call?: AdminCall,
): Promise<void> {
  const [history] = readdirSync(join(fixtures.untouched, folder))
  await callAdmin(fixtures, 'POST /v1/backups', call)
  const histories = readdirSync(fixtures.path(folder)).filter((name) => name.startsWith('history-'))
  assert.deepEqual(histories, [history])
  const kept = readdirSync(fixtures.path(folder, history!))
  const earlier = readdirSync(join(fixtures.untouched, folder, history!))
  assert.deepEqual(
    earlier.filter((backup) => !kept.includes(backup)),
    [],
  )
}

/** A new run of `quorate shadow` takes over the folder `shadow`, and synchronises. */
export async function assertShadowResumes(fixtures: Fixtures): Promise<void> {
  const ensemble = await fixtures.emptyEnsemble('shadowed')
  await ensemble.open()
  const shadow = await fixtures.start([
    'shadow',
    '--data-dir',
    'shadow',
    '--server',
    `127.0.0.1:${ensemble.port}`,
  ])
  await shadow.eventually('the shadow to synchronise', async () => {
    const metrics = await serverMetrics(ensemble.port)
    return metrics.get('synced_observers') === '1' || undefined
  })
}
