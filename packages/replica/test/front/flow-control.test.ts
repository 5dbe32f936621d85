import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import { FlowControl, type InputPhase } from '../../src/front/flow-control.ts'

const request = Uint8Array.of(1, 2, 3)

const transitions = {
  awaitSession: (flow: FlowControl) => flow.awaitSession(),
  serve: (flow: FlowControl) => flow.serve(),
  park: (flow: FlowControl) => flow.park(request),
  unpark: (flow: FlowControl) => void flow.unpark(),
  refuse: (flow: FlowControl) => flow.refuse(),
}
type Transition = keyof typeof transitions

const phases: readonly {
  readonly phase: InputPhase
  readonly path: readonly Transition[]
  readonly next: Partial<Record<Transition, InputPhase>>
  readonly isReading: boolean
}[] = [
  {
    phase: 'new',
    path: [],
    next: { awaitSession: 'connecting', serve: 'serving' },
    isReading: true,
  },
  { phase: 'connecting', path: ['awaitSession'], next: { serve: 'serving' }, isReading: false },
  {
    phase: 'serving',
    path: ['serve'],
    next: { park: 'parked', refuse: 'refused' },
    isReading: true,
  },
  { phase: 'parked', path: ['serve', 'park'], next: { unpark: 'serving' }, isReading: false },
  { phase: 'refused', path: ['serve', 'refuse'], next: {}, isReading: true },
]

function newFlow() {
  const calls: string[] = []
  const link = { pause: () => calls.push('pause'), resume: () => calls.push('resume') }
  const splitter = { keptLength: 0 }
  const flow = new FlowControl({ link, splitter })
  const update = (): string => (flow.updateSocket(), calls.splice(0).join())
  return { flow, splitter, update }
}

function after(path: readonly Transition[]): FlowControl {
  const { flow } = newFlow()
  for (const name of path) transitions[name](flow)
  return flow
}

for (const { phase, path, next, isReading } of phases) {
  test(`the phase ${phase} allows only its own transitions`, () => {
    for (const name of Object.keys(transitions) as Transition[]) {
      const flow = after(path)
      if (next[name] === undefined) assert.throws(() => transitions[name](flow), InvariantError)
      else transitions[name](flow)
      assert.equal(flow.phase, next[name] ?? phase, name)
      assert.equal(flow.parkedRequest, flow.phase === 'parked' ? request : undefined, name)
    }
  })

  test(`back pressure in the phase ${phase} stops reading until both kinds are lifted`, () => {
    const flow = after(path)
    assert.equal(flow.isReading, isReading)
    flow.throttle()
    assert.equal(flow.isReading, false)
    flow.beginBacklog()
    flow.unthrottle()
    assert.equal(flow.isReading, false)
    flow.endBacklog()
    assert.equal(flow.isReading, isReading)
    assert.equal(flow.isBuffering, !isReading)
  })

  test(`a connection can be closed repeatedly in the phase ${phase}`, () => {
    const flow = after(path)
    flow.close()
    flow.close()
    assert.deepEqual([flow.isClosed, flow.phase], [true, phase])
  })
}

test('unparking returns the parked request', () => {
  assert.equal(after(['serve', 'park']).unpark(), request)
})

test('back pressure is neither applied twice nor lifted when it is absent', () => {
  const flow = after(['serve'])
  assert.throws(() => flow.unthrottle(), InvariantError)
  assert.throws(() => flow.endBacklog(), InvariantError)
  flow.throttle()
  flow.beginBacklog()
  assert.throws(() => flow.throttle(), InvariantError)
  assert.throws(() => flow.beginBacklog(), InvariantError)
})

test('back pressure can be lifted from a closed connection, but not applied', () => {
  const flow = after(['serve'])
  flow.throttle()
  flow.beginBacklog()
  flow.close()
  flow.unthrottle()
  flow.endBacklog()
  assert.throws(() => flow.throttle(), InvariantError)
  assert.throws(() => flow.beginBacklog(), InvariantError)
})

test('large replies are counted until the backlog ends', () => {
  const flow = after(['serve'])
  flow.addLargeReply(5)
  flow.beginBacklog()
  flow.addLargeReply(7)
  assert.deepEqual([flow.largeReplyCount, flow.largeReplyBytes], [2, 12])
  flow.endBacklog()
  assert.deepEqual([flow.largeReplyCount, flow.largeReplyBytes], [0, 0])
})

const waits: Record<string, [(flow: FlowControl) => void, ...traits: string[]]> = {
  'a hold': [(flow) => flow.hold(), 'readsOn'],
  'a rate limit': [(flow) => flow.throttle('rate'), 'readsOn', 'isInputPaused', 'expectsInput'],
  'a delayed login': [(flow) => flow.park(request, 'login'), 'readsOn', 'isInputPaused'],
  'a wait for admission': [(flow) => flow.throttle('load'), 'isInputPaused'],
  'a wait for the store': [(flow) => flow.park(request, 'store'), 'isInputPaused'],
  'a backlog': [(flow) => (flow.throttle('rate'), flow.beginBacklog())],
}

for (const [name, [begin, ...traits]] of Object.entries(waits)) {
  const readsOn = traits.includes('readsOn')
  test(`${name} pauses the socket ${readsOn ? 'after 16 KiB' : 'at once'}`, () => {
    const { flow, splitter, update } = newFlow()
    flow.serve()
    begin(flow)
    splitter.keptLength = 16_384
    assert.equal(update(), readsOn ? '' : 'pause')
    assert.equal(flow.isInputPaused, traits.includes('isInputPaused'))
    assert.equal(flow.expectsInput, traits.includes('expectsInput'))
    splitter.keptLength++
    assert.equal(update(), readsOn ? 'pause' : '')
    flow.close()
    assert.deepEqual([flow.expectsInput, flow.isInputPaused], [false, false])
  })
}

test('a delayed login reads on although it has waited for admission first', () => {
  const { flow, update } = newFlow()
  flow.serve()
  flow.throttle()
  assert.equal(update(), 'pause')
  flow.unthrottle()
  flow.park(request, 'login')
  assert.equal(update(), 'resume')
})

test('a link is resumed after every hold, and never during one', () => {
  const { flow, update } = newFlow()
  flow.beginBacklog()
  flow.hold()
  flow.endBacklog()
  assert.equal(update(), 'pause')
  flow.resume()
  assert.equal(update(), 'resume')
  flow.hold()
  flow.resume()
  assert.deepEqual([update(), update()], ['resume', ''])
})
