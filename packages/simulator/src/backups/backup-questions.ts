/** The questions that members ask each other about backups. They follow the state of the network's links, but open no connection. */
import type { NoAnswer } from '@quorate/backup/schedule/backup-peers'
import type { BackupSchedule } from '@quorate/backup/schedule/backup-schedule'
import type { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import { usPerMs } from '../world.ts'

export interface Question {
  readonly from: Host
  readonly to: Host
  /** Undefined while the server that is asked is down or recovering. */
  readonly schedule: BackupSchedule | undefined
  readonly fields: { readonly type?: string; readonly from?: number }
  readonly timeoutMs: number
}

export function ask(
  network: Network,
  random: Prng,
  question: Question,
): Promise<object | NoAnswer> {
  const { from, to, schedule, fields, timeoutMs } = question
  const { promise, resolve } = Promise.withResolvers<object | NoAnswer>()
  const timer = from.after(
    timeoutMs * usPerMs,
    'timer',
    'gets no answer from %',
    () => resolve('silent'),
    to.name,
  )
  const livesAtStart = [from.life, to.life].join()
  const send = (sender: Host, receiver: Host, what: string, arrive: () => void): void => {
    if ([from.life, to.life].join() !== livesAtStart) return
    if (network.link(sender.name, receiver.name).isBlocked || !to.isUp) return
    const delayUs = random.below(3 * network.conditions.latencyMostUs)
    receiver.after(delayUs, 'input', what, arrive, fields.type, sender.name)
  }
  const answer = (value: object | NoAnswer): void => {
    const text = JSON.stringify(value)
    send(to, from, 'gets the answer to % from %', () => resolve(JSON.parse(text) as object))
  }
  if (schedule === undefined) answer('unreachable')
  else
    send(from, to, 'gets the question % from %', () => void answerOf(schedule, fields).then(answer))
  return promise.finally(() => timer.cancel())
}

function answerOf(schedule: BackupSchedule, { type, from }: Question['fields']): Promise<object> {
  if (type === 'backups') return schedule.reportTo(from!)
  return type === 'backup' ? schedule.takeForPeer() : schedule.listForPeer()
}
