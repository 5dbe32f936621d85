/** `quorate partitions`: finds the subcommand. */
import { type Command, defineGroup } from '../arguments/command.ts'

export const run: Command = defineGroup({
  name: 'partitions',
  description: 'Inspects and changes an ensemble that has quorate.partitions set.',
  examples: ['list', 'move /tenants/acme 2'],
  commands: {
    list: {
      summary: 'show the groups, their servers and load, and the units',
      load: () => import('./list.ts'),
    },
    move: {
      summary: 'move a unit to another group while it is in use',
      load: () => import('./move.ts'),
    },
    merge: {
      summary: 'stop all writes and save the tree, to return to one group',
      load: () => import('./merge.ts'),
    },
  },
})
