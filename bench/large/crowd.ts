/** The clients of one load process, and the steps that scenarios share. */
import { randomInt } from 'node:crypto'
import { statResponse } from '@quorate/protocol/client/client-records'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { decode } from '@quorate/protocol/jute/codec'
import { until } from '../../harness/wait.ts'
import { LightClient } from './light-client.ts'
import { exists, multi, sync } from './requests.ts'

export interface CrowdPlan {
  /** The first is the leader's. */
  readonly ports: readonly number[]
  /** The share of each full count that this process has. */
  readonly scale: number
}

export function times<Item>(length: number, make: (index: number) => Item): Item[] {
  return Array.from({ length }, (_, index) => make(index))
}

/** Runs the task for each index, with `width` of them in flight. */
export async function inFlight(
  { count, width }: { readonly count: number; readonly width: number },
  task: (index: number) => Promise<unknown>,
): Promise<void> {
  let started = 0
  const lanes = times(width, async () => {
    while (started < count) await task(started++)
  })
  await Promise.all(lanes)
}

/** Sends the items in batches, until one is refused. @returns the number of items accepted */
export async function inBatches<Item>(
  { count, size }: { readonly count: number; readonly size: number },
  make: (index: number) => Item,
  send: (batch: Item[]) => Promise<unknown>,
): Promise<number> {
  for (let first = 0; first < count; first += size)
    if (!(await send(times(Math.min(size, count - first), (i) => make(first + i))))) return first
  return count
}

export class Crowd {
  readonly plan: CrowdPlan
  readonly writer: LightClient

  constructor(plan: CrowdPlan) {
    this.plan = plan
    this.writer = this.client(0)
  }

  scaled(count: number): number {
    return Math.ceil(count * this.plan.scale)
  }

  /** The client starts at the server with this index, and has the others in a random order. */
  client(index: number, timeoutMs?: number): LightClient {
    const rest = [...this.plan.ports]
    const ports = rest.splice(index % rest.length, 1)
    while (rest.length > 0) ports.push(...rest.splice(randomInt(rest.length), 1))
    return new LightClient(ports, timeoutMs)
  }

  /** Connects the scaled number of clients, a few at a time so that no listen queue overflows. */
  async open(
    count: number,
    { isOnLeader = false, timeoutMs }: { isOnLeader?: boolean; timeoutMs?: number } = {},
    prepare: (client: LightClient, index: number) => Promise<unknown> = (it) => it.call(sync),
  ): Promise<readonly LightClient[]> {
    const clients: LightClient[] = []
    await inFlight({ count: this.scaled(count), width: 40 }, (i) => {
      clients[i] = this.client(isOnLeader ? 0 : i, timeoutMs)
      return prepare(clients[i], i)
    })
    return clients
  }

  /** @returns the number of operations accepted */
  write(
    count: number,
    make: (index: number) => MultiOp,
    client: LightClient = this.writer,
  ): Promise<number> {
    return inBatches({ count, size: 250 }, make, (batch) => client.call(multi(...batch)))
  }

  untilChildless(path: string): Promise<void> {
    const isChildless = async (): Promise<boolean> => {
      const body = await this.writer.call(exists(path))
      return body !== undefined && decode(statResponse, body).stat.numChildren === 0
    }
    return until(isChildless, { timeoutMs: Infinity })
  }

  /** @returns a function that makes a change, and waits until each watcher has had its event and has read again */
  async herd(count: number, read: Buffer): Promise<(change: Buffer) => Promise<void>> {
    const events: Promise<LightClient>[] = []
    const watch = async (client: LightClient): Promise<void> => {
      const event = new Promise<LightClient>((resolve) => (client.onEvent = () => resolve(client)))
      if (await client.call(read)) events.push(event)
    }
    await this.open(count, {}, watch)
    return async (change) => {
      if (await this.writer.call(change))
        await Promise.all(events.splice(0).map((event) => event.then(watch)))
    }
  }
}
