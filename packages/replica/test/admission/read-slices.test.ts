import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdmittedClient } from '../../src/admission/admitted-client.ts'
import type { ClientDescription } from '../../src/admission/client-description.ts'
import { LightClients } from '../../src/admission/light-clients.ts'
import { ReadSlices } from '../../src/admission/read-slices.ts'

test('a reader does not wait for the reads of earlier event-loop iterations', () => {
  const turnEnds: (() => void)[] = []
  const requestTurnEnd = (): void => void turnEnds.push(() => slices.turnEnded())
  const slices = new ReadSlices({ clock: { nowMs: 0 }, requestTurnEnd }, new LightClients())
  const client = new AdmittedClient({} as ClientDescription, 1, () => {})
  for (let iteration = 0; iteration < 100; iteration++) {
    for (let read = 0; read < 200; read++) assert.ok(slices.take(client, 2))
    for (const end of turnEnds.splice(0)) end()
  }
})
