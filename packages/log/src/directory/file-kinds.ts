/** Every kind of file that Quorate stores in a replica's dataDir and dataLogDir. A row may stand for a folder with all that is in it. */

export type Volume = 'data' | 'log'

export interface FileKind {
  readonly volume: Volume | 'both'
  /** Relative to dataDir or dataLogDir. `store/current` stands for the current `store/tree.N`. */
  readonly folder: string
  /** The groups `zxid`, `last` and `repair` become the fields of a listed file. */
  readonly name: RegExp
  /** Whether it would be wrong beside another ledger. The journal compares digests by itself, and the tools rewrite the engine's state. */
  readonly isLedger: boolean
  /**
   * `rule`: it is retained until removal.ts gives it up. `writer`: it goes only as a step of the operation that replaces it.
   * `operator`: no server removes it.
   */
  readonly removedBy: 'rule' | 'writer' | 'operator'
}

type Row = readonly [
  volume: FileKind['volume'],
  folder: string,
  belongsTo: 'ledger' | 'server',
  removedBy: FileKind['removedBy'],
  name: string,
]

/** The first row that matches counts. Space that several files share through hard links belongs to the earliest row. */
// prettier-ignore
const rows = {
  partitionGuard:   ['both', 'version-2',     'server', 'writer',   'log.1fffffffffffff'],
  log:              ['log',  'version-2',     'ledger', 'rule',     'log.ZXID'],
  /** Also the marker of a checkpoint. */
  snapshot:         ['data', 'version-2',     'ledger', 'rule',     'snapshot.ZXID(.gz|.snappy)?'],
  database:         ['data', 'store/current', 'ledger', 'writer',   'db'],
  checkpoint:       ['data', 'store/current', 'ledger', 'rule',     'checkpoint.ZXID'],
  otherStore:       ['data', 'store',         'ledger', 'writer',   'tree.[0-9]+(.new)?'],
  received:         ['data', 'version-2',     'ledger', 'writer',   'received.ZXID'],
  staged:           ['data', 'version-2',     'server', 'writer',   'restore.ZXID'],
  engineState:      ['data', 'version-2',     'server', 'writer',   'currentEpoch|acceptedEpoch|consensusState|restored'],
  evidence:         ['data', 'version-2',     'ledger', 'writer',   'durableMark|acceptedLoss.json|discarded|repair.json|checkStore'],
  journal:          ['data', 'changes',       'server', 'rule',     '(segment|values).ZXID(.tmp)?'],
  export:           ['data', 'export',        'ledger', 'rule',     'snapshot.ZXID(.gz|.snappy)?'],
  repairCounter:    ['data', 'version-2',     'server', 'rule',     'damaged.REPAIR'],
  damagedLog:       ['log',  'version-2',     'server', 'rule',     'damaged.REPAIR.log.*'],
  damagedSnapshot:  ['data', 'version-2',     'server', 'rule',     'damaged.REPAIR.snapshot.*'],
  damagedStore:     ['data', 'store',         'server', 'rule',     'damaged.REPAIR'],
  unmarkedStore:    ['data', 'store',         'server', 'rule',     'unmarked.[0-9]+'],
  undoLog:          ['log',  'undo-1',        'ledger', 'rule',     'log.ZXID(-LAST)?'],
  undoSnapshot:     ['data', 'undo-1',        'ledger', 'rule',     'snapshot.ZXID(.gz|.snappy)?'],
  undoCheckpoint:   ['data', 'undo-1',        'ledger', 'rule',     'checkpoint.ZXID'],
  inheritedLog:     ['log',  'inherited',     'server', 'rule',     'log.ZXID'],
  inheritedSnapshot:['data', 'inherited',     'server', 'rule',     'snapshot.ZXID(.gz|.snappy)?'],
  unfinished:       ['data', 'version-2',     'server', 'rule',     'snapshot.*.tmp'],
  unfinishedExport: ['data', 'export',        'server', 'rule',     'snapshot.*.tmp'],
  trash:            ['data', 'store',         'server', 'rule',     'trash.*'],
  layout:           ['data', 'version-2',     'server', 'writer',   '(partitions|conversion).json'],
  temporary:        ['both', 'version-2',     'server', 'writer',   '*.tmp'],
  replaced:         ['both', 'version-2',     'server', 'operator', 'replaced-[0-9]+|damaged.REPAIR.*'],
  replacedFolder:   ['both', '',              'server', 'operator', 'damaged.REPAIR.(store|undo-1|export)'],
  groups:           ['both', '',              'server', 'writer',   'groups'],
  identity:         ['data', '',              'server', 'writer',   'myid|initialize|layout|membership*|identity.json|second-ensemble|quorate.(lastlog|shadow)'],
  secret:           ['data', '',              'server', 'writer',   'admin-password|(session-secret|peer-proof).json'],
  backupRecord:     ['data', 'version-2',     'server', 'writer',   'backups.json'],
  auditLog:         ['data', '',              'server', 'writer',   'zookeeper_audit.log*'],
  scratch:          ['both', '',              'server', 'writer',   'quorate.(lock|probe)|accept-loss|recover-log|restore-scratch-*|*.tmp'],
  retired:          ['both', '',              'server', 'writer',   'retired'],
  recovery:         ['data', '',              'server', 'operator', 'recover-[0-9]+'],
} as const

export type KindName = keyof typeof rows

export const fileKinds = Object.fromEntries(
  Object.entries(rows).map(([kind, row]) => [kind, kindOf(row)]),
) as Readonly<Record<KindName, FileKind>>

/** A name is a regular expression in which a dot is a dot, `*` is any text, and words in capitals are numbers. */
function kindOf([volume, folder, belongsTo, removedBy, name]: Row): FileKind {
  const pattern = name
    .replaceAll('.', '[.]')
    .replaceAll('*', '.*')
    .replaceAll(/ZXID|LAST/g, (word) => `(?<${word.toLowerCase()}>[0-9a-fA-F]{1,16})`)
    .replace('REPAIR', '(?<repair>[0-9]{1,9})')
  const isLedger = belongsTo === 'ledger'
  return { volume, folder, name: new RegExp(`^(${pattern})$`), isLedger, removedBy }
}

export function folderOf(kind: KindName, directory: string): string {
  return `${directory}/${fileKinds[kind].folder}`
}

/** The highest number without a `.new` marker. @param names those in the folder `store` */
export function currentStoreOf(names: readonly string[]): number | undefined {
  const complete = names.filter(
    (name) => /^tree\.\d+$/.test(name) && !names.includes(`${name}.new`),
  )
  return complete.map((name) => Number(name.slice('tree.'.length))).toSorted((a, b) => b - a)[0]
}
