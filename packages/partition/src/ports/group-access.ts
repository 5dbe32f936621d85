/** The three ports that every part needs which sends work to groups. */
import type { Environment } from './environment.ts'
import type { Groups } from './groups.ts'
import type { Placement } from './placement.ts'

export interface GroupAccess {
  readonly environment: Environment
  readonly groups: Groups
  readonly placement: Placement
}
