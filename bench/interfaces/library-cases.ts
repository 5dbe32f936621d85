/** The cases of the parts `client` and `recipes`. library-loads.ts and CuratorLoads.java implement the loads that they name. */

/** Each worker prepares the load, and then repeats its step. Only the steps are timed. */
export interface Work {
  readonly load: string
  readonly steps: number
  /** Default 1. Workers run concurrently, and the first ten have a session each. */
  readonly workers?: number
  /** The load's own measure of its input. */
  readonly size?: number
}

export interface LibraryCase extends Work {
  readonly name: string
  readonly input: string
  /** The sequential nodes that exist before the first run: how many, and their path below the load's node. */
  readonly children?: readonly [count: number, prefix: string]
  /** The load with the plain requests that the work needs, if Curator has no such feature. */
  readonly plain?: string
}

type Input = Omit<LibraryCase, 'name' | 'load' | 'plain'>

function feature(
  name: string,
  load: string,
  inputs: readonly Input[],
  plain?: string,
): LibraryCase[] {
  return inputs.map((input) => ({
    name,
    load,
    ...input,
    ...(plain === undefined ? {} : { plain }),
  }))
}

const counted = (count: number, noun: string): string => `${count.toLocaleString('en')} ${noun}`
const repeated = (steps: number): Input => ({ input: counted(steps, 'times'), steps })

function sized(steps: number, size: number, noun: string): Input {
  return { input: `${counted(steps, '×')} ${counted(size, noun)}`, steps, size }
}

function among(steps: number, size: number, noun: string, prefix = 'n'): Input {
  return { ...sized(steps, size, noun), children: [size, prefix] }
}

function contended(cycles: number, workers: number): Input {
  const input = `${counted(cycles, 'cycles')}, ${workers === 1 ? 'alone' : `${workers} contenders`}`
  return { input, steps: cycles / workers, workers }
}

/** @param many the number of nodes in a large input */
export function clientCases(many: number): readonly LibraryCase[] {
  const values = (steps: number): Input[] => [
    sized(steps, 100, 'bytes'),
    sized(steps / 5, 100_000, 'bytes'),
  ]
  const listings = (steps: number): Input[] => [
    among(500, 10, 'children'),
    among(steps, many, 'children'),
  ]
  return [
    feature('Open and close a session', 'session', [repeated(20)]),
    feature('`get`', 'get', values(1_000)),
    feature('`get`, pipelined', 'getMany', [sized(5, 2_000, 'calls')]),
    feature('`exists`', 'exists', [repeated(1_000)]),
    feature('`set`', 'set', values(200)),
    feature('`set`, pipelined', 'setMany', [sized(2, 2_000, 'calls')]),
    feature('`create` and `delete`', 'createDelete', [repeated(100)]),
    feature('`update`', 'update', [repeated(200)]),
    feature('`transaction`', 'transaction', [sized(200, 2, 'writes'), sized(10, 1_000, 'writes')]),
    feature('`children`', 'children', listings(50)),
    feature('`childrenWithValues`', 'childrenWithValues', listings(2)),
    feature('`set` and its watch event', 'watch', [repeated(200)]),
    feature('`set` and its entry in `changes`', 'changes', [sized(200, 100, 'bytes')], 'set'),
    feature('Create and recursively delete', 'deleteTree', [
      sized(20, 10, 'nodes'),
      sized(1, 500, 'nodes'),
    ]),
  ].flat()
}

/** @param many the number of nodes in a large input */
export function recipeCases(many: number): readonly LibraryCase[] {
  const alone = contended(100, 1)
  const crowds = [alone, contended(100, 10)]
  const some = Math.ceil(many / 10)
  const groups = (steps: number, prefix?: string): Input[] => [
    among(steps, 10, 'members', prefix),
    among(2, some, 'members', prefix),
  ]
  const backlogs = (prefix: string): Input[] =>
    [10, some].map((size) => among(100, size, 'waiting items', prefix))
  return [
    feature('`Mutex`', 'mutex', [contended(300, 1), contended(300, 10), contended(200, 200)]),
    feature('`ReadWriteLock.read`', 'readLock', crowds),
    feature('`ReadWriteLock.write`', 'writeLock', crowds),
    feature('`Semaphore` of 3', 'semaphore', crowds),
    feature('`MultiLock`', 'multiLock', [sized(50, 2, 'locks'), sized(5, 20, 'locks')]),
    feature('`guarded.set`', 'guarded', [sized(200, 100, 'bytes')], 'set'),
    feature('`LeaderLatch`', 'latch', crowds),
    feature('`LeaderLatch.leader`', 'leader', [
      among(200, 3, 'participants', 'latch-'),
      among(5, 200, 'participants', 'latch-'),
    ]),
    feature('`LeaderSelector`', 'selector', crowds),
    feature('`Barrier`', 'barrier', [alone]),
    feature('`DoubleBarrier`', 'doubleBarrier', [
      { ...contended(60, 2), size: 2 },
      { ...contended(100, 10), size: 10 },
    ]),
    feature('`atomicLong`', 'increment', [contended(200, 1), contended(200, 10)]),
    feature('`CachedNumbers`', 'cachedNumbers', [repeated(50_000)]),
    feature('`sharedCount.set`', 'sharedCount', [repeated(200)]),
    feature('`queue`, put and take', 'queue', backlogs('qn-')),
    feature('`priorityQueue`, put and take', 'priorityQueue', backlogs('entry-100-'), 'plainQueue'),
    feature(
      '`lockingQueue`, put and consume',
      'lockingQueue',
      backlogs('entries/entry-100-'),
      'plainLockingQueue',
    ),
    feature('`cache`, load', 'cacheLoad', [among(50, 10, 'nodes'), among(2, many, 'nodes')]),
    feature('`cache`, see a write', 'cacheUpdate', [
      among(200, 10, 'nodes'),
      among(200, many, 'nodes'),
    ]),
    feature(
      '`config.set`',
      'config',
      [sized(100, 100, 'bytes'), sized(20, 100_000, 'bytes')],
      'plainConfig',
    ),
    feature('`persistentNode`', 'persistentNode', [alone]),
    feature('`persistentNode.set`', 'persistentNodeSet', [sized(200, 100, 'bytes')], 'set'),
    feature('`persistentTtlNode`', 'ttlNode', [contended(50, 1)], 'plainTtlNode'),
    feature('`groupMember`, join and leave', 'group', groups(50)),
    feature('`party`, join and leave', 'party', groups(50, 'a__party__'), 'plainGroup'),
    feature('`failureDetector`, load', 'detector', groups(50), 'childrenWithValues'),
    feature('`serviceDiscovery.register`', 'register', [alone]),
    feature('`provider.next`', 'provider', [
      among(50_000, 10, 'instances', 'api/n'),
      among(1_000, some, 'instances', 'api/n'),
    ]),
    feature(
      '`setPartitioner`',
      'partitioner',
      [sized(10, 10, 'items'), sized(1, 200, 'items')],
      'plainLocks',
    ),
    feature('`oncePerFiring`', 'firing', [alone], 'createDelete'),
  ].flat()
}

/** Runs before the first case, so that the servers and clients have compiled the code that all cases share. */
export const warmingWork: readonly Work[] = [
  { load: 'getMany', steps: 2, size: 1_000 },
  { load: 'setMany', steps: 1, size: 1_000 },
  { load: 'createDelete', steps: 20, workers: 10 },
  { load: 'readLock', steps: 20, workers: 10 },
  { load: 'mutex', steps: 10, workers: 10 },
]
