/** Counters that several processes update atomically (Curator's DistributedAtomicInteger and -Long, kazoo's Counter). */
import type { CallOptions, ValueCodec } from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { type AnyZooKeeper, bytesClient } from '../foundation/bytes-client.ts'
import { type AtomicOptions, AtomicValue, type Changed } from './atomic-value.ts'
import { int32Codec, int64Codec, textNumberCodec, withInitial } from './number-codecs.ts'

/** Options of the atomic counters. */
export interface CounterOptions extends AtomicOptions {
  /** The value of a new counter. Default 0. */
  readonly initial?: number
}

/**
 * Returns a signed 32-bit counter, stored in four bytes like Curator's DistributedAtomicInteger and
 * SharedCount.
 */
export function atomicInteger(
  zk: AnyZooKeeper,
  path: string,
  options: CounterOptions = {},
): AtomicNumber {
  return atomicNumber(zk, path, int32Codec, options)
}

/**
 * Returns a counter stored in eight bytes like Curator's DistributedAtomicLong. Values are limited
 * to JavaScript's safe integers.
 */
export function atomicLong(
  zk: AnyZooKeeper,
  path: string,
  options: CounterOptions = {},
): AtomicNumber {
  return atomicNumber(zk, path, int64Codec, options)
}

/**
 * Returns a counter stored as decimal text like kazoo's Counter. It accepts fractions, and
 * magnitudes below 2^53.
 */
export function counter(
  zk: AnyZooKeeper,
  path: string,
  options: CounterOptions = {},
): AtomicNumber {
  const text = valueCodecOf('utf8') as ValueCodec<string>
  return atomicNumber(zk, path, textNumberCodec(text), options)
}

function atomicNumber(
  zk: AnyZooKeeper,
  path: string,
  codec: ValueCodec<number>,
  { initial = 0, ...options }: CounterOptions,
): AtomicNumber {
  const values = withInitial(codec, initial)
  return new AtomicNumber(bytesClient(zk), path, { values, initial, ...options })
}

/**
 * A number that several processes update atomically. Create one with {@link atomicInteger}, {@link
 * atomicLong} or {@link counter}.
 */
export class AtomicNumber extends AtomicValue<number> {
  /** Adds `amount` and returns the values before and after. */
  add(amount: number, options: CallOptions = {}): Promise<Changed<number>> {
    return this.update((value) => value + amount, options)
  }

  /** Subtracts `amount` and returns the values before and after. */
  subtract(amount: number, options: CallOptions = {}): Promise<Changed<number>> {
    return this.add(-amount, options)
  }

  /** Adds 1 and returns the new value. */
  async increment(options: CallOptions = {}): Promise<number> {
    return (await this.add(1, options)).after
  }

  /** Subtracts 1 and returns the new value. */
  async decrement(options: CallOptions = {}): Promise<number> {
    return (await this.add(-1, options)).after
  }
}
