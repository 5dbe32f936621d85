/** The queries about the units that a replica serves. */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { refused } from '../../channel/call-codec.ts'
import { isSessionKey, sessionIdOfKey } from '../../rules/control-keys.ts'
import { unitSize } from '../../transfer/unit-size.ts'
import { LastUnit, type ServedUnits } from '../served-units.ts'
import { type QueryTable, succeeded } from './query-table.ts'
import type { WriteCounts } from './write-counts.ts'

/** The result is one JSON string, and a longer one could exceed the limits of a message and of the runtime. */
const ephemeralBytesMax = 64 * 1_048_576

export function unitQueries(
  units: ServedUnits,
  writes: WriteCounts,
): QueryTable<'unitLoads' | 'countBelow' | 'ephemeralsOf'> {
  const { tree } = units
  return {
    unitLoads: {
      takes: { countMax: 'number' },
      run({ countMax }) {
        const loads = units
          .list()
          .map((unit) => ({ unit, writeCount: writes.of(unit) }))
          .toSorted((a, b) => b.writeCount - a.writeCount)
          .slice(0, countMax)
        return succeeded({
          units: loads.map((load) => Object.assign(load, unitSize(tree, load.unit))),
        })
      },
    },
    countBelow: {
      takes: { path: 'string' },
      run: ({ path }) => succeeded({ count: units.countBelow(path, { served: true }) }),
    },
    ephemeralsOf: {
      takes: { session: 'string' },
      run({ session }) {
        if (!isSessionKey(session))
          return refused('invalid', 'The session must be a hexadecimal ID such as 0x1f.')
        const last = new LastUnit()
        const paths = tree.znodes
          .ephemeralPaths(sessionIdOfKey(session))
          .filter((path) => units.placeOf(path, 0, path.length, last) === 'served')
        if (paths.reduce((sum, { length }) => sum + length, 0) > ephemeralBytesMax)
          return refused('invalid', `The paths have more than ${ephemeralBytesMax} bytes.`)
        return succeeded({ paths: paths.map((path) => utf8Decode(path, 0, path.length)) })
      },
    },
  }
}
