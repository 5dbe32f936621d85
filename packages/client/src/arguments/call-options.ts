/** The rules for the options of each kind of call. */
import type { CallOptions } from '../calls/call.ts'
import type { AbortSignalLike } from '../calls/calls-by-signal.ts'
import type { ChangeStreamOptions } from '../changes/change-stream.ts'
import type { HistoryOptions } from '../changes/node-history.ts'
import type { ClientCodec, CodecOption } from '../codecs/codecs-by-path.ts'
import type { ChildrenPageOptions } from '../nodes/child-pages.ts'
import type {
  AddWatchOptions,
  CreateOptions,
  DeleteOptions,
  ReadOptions,
  ReconfigOptions,
  RemoveWatchesOptions,
  SetOptions,
  WatchOptions,
  WatchStreamOptions,
} from '../options.ts'
import { checkedOnUse, ofType, oneOf, OptionTable, type Rule, type Rules } from './option-check.ts'

type Coded<Options> = Options & CodecOption<ClientCodec>

const flag = ofType('boolean')
const codec = checkedOnUse
const version = checkedOnUse

const signal: Rule = {
  expected: 'an AbortSignal, such as controller.signal',
  accepts: (value) => typeof (value as AbortSignalLike | null)?.addEventListener === 'function',
}

export const callRules: Rules<CallOptions> = {
  signal,
  deadlineMs: {
    expected: 'a number of milliseconds',
    accepts: (value) => typeof value === 'number' && !Number.isNaN(value),
  },
  resend: flag,
}

const readRules: Rules<ReadOptions> = { ...callRules, read: oneOf('local', 'linearizable') }
const watchRules: Rules<WatchOptions> = { ...readRules, watch: checkedOnUse }

export const call: OptionTable<CallOptions> = new OptionTable(callRules)
export const read: OptionTable<ReadOptions> = new OptionTable(readRules)
export const watchedRead: OptionTable<WatchOptions> = new OptionTable(watchRules)

export const readValue: OptionTable<Coded<ReadOptions>> = new OptionTable({ ...readRules, codec })

export const get: OptionTable<Coded<WatchOptions>> = new OptionTable({ ...watchRules, codec })

export const create: OptionTable<Coded<CreateOptions>> = new OptionTable({
  ephemeral: flag,
  sequential: flag,
  container: flag,
  ttl: checkedOnUse,
  acl: { expected: 'a list of { perms, id: { scheme, id } }', accepts: Array.isArray },
  createParents: flag,
  protected: flag,
  keep: flag,
  codec,
  ...callRules,
})

export const set: OptionTable<Coded<SetOptions>> = new OptionTable({ version, codec, ...callRules })

export const versioned: OptionTable<SetOptions> = new OptionTable({ version, ...callRules })

export const remove: OptionTable<DeleteOptions> = new OptionTable({
  version,
  recursive: flag,
  batchSize: checkedOnUse,
  onProgress: ofType('function'),
  ...callRules,
})

export const page: OptionTable<ChildrenPageOptions> = new OptionTable({
  after: checkedOnUse,
  limit: checkedOnUse,
  ...readRules,
})

export const addWatch: OptionTable<AddWatchOptions> = new OptionTable({
  recursive: flag,
  listener: checkedOnUse,
  ...callRules,
})

export const removeWatches: OptionTable<RemoveWatchesOptions> = new OptionTable({
  type: oneOf('any', 'children', 'data', 'persistent', 'persistentRecursive'),
  ...callRules,
})

export const watch: OptionTable<WatchStreamOptions> = new OptionTable({
  recursive: flag,
  signal: { ...signal, accepts: (value) => value === null || signal.accepts(value) },
})

export const changes: OptionTable<Coded<ChangeStreamOptions>> = new OptionTable({
  recursive: flag,
  children: flag,
  from: checkedOnUse,
  initial: flag,
  progress: flag,
  codec,
  signal,
})

export const history: OptionTable<Coded<HistoryOptions>> = new OptionTable({
  limit: checkedOnUse,
  before: checkedOnUse,
  codec,
  ...callRules,
})

export const reconfig: OptionTable<ReconfigOptions> = new OptionTable({
  joining: ofType('string'),
  leaving: ofType('string'),
  members: ofType('string'),
  version,
  ...callRules,
})

/** As in other clients, a number in place of the options is the version. */
export function versionOptions<Options>(options: Options): Options {
  return typeof options === 'number' ? ({ version: options } as Options) : options
}
