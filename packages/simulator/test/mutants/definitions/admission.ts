/** Bugs in fair scheduling and in the administrator's limits. */
import type { Mutant } from '../mutant.ts'

const admission = 'replica/src/admission/admission.ts'
const slices = 'replica/src/admission/read-slices.ts'

const mutants: readonly Mutant[] = [
  {
    name: 'queued-reader-starves',
    explanation:
      'A client that has exceeded its share of an event-loop iteration never gets its turn.',
    edits: [
      { file: slices, original: 'this.#light.serve(this.#hasLightRoom)', replacement: '' },
      {
        file: slices,
        original: '!this.#light.isEmpty || ',
        replacement: '',
      },
    ],
  },
  {
    name: 'limit-change-strands-client',
    explanation: 'A change of the limits cancels the timer of a delayed client without waking it.',
    edits: [
      {
        file: admission,
        original: 'client.lastLimits = noLimits\n      this.#wakeSoon(client)',
        replacement: 'client.lastLimits = noLimits',
      },
    ],
  },
  {
    name: 'refusal-overtakes-replies',
    explanation: 'A request that a limit refuses is answered ahead of earlier requests.',
    edits: [
      {
        file: 'replica/src/connection/client-input.ts',
        original: 'this.#router.refuseOverLimit(connection, bytes, start)',
        replacement:
          'connection.reply(new DataView(bytes.buffer, bytes.byteOffset).getInt32(start), connection.lastZxid, -125)',
      },
    ],
  },
]

export const admissionMutants: readonly Mutant[] = mutants.map((mutant) => ({
  ...mutant,
  hasFloods: true,
  isAlwaysSearched: true,
}))
