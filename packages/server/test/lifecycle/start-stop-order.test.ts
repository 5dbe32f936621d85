// Runs in a process of its own, because it observes the methods of the server's classes.
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { it, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { BackupSchedule } from '@quorate/backup/schedule/backup-schedule'
import { Agent } from '@quorate/cluster/agent/agent'
import { LoadAgent } from '@quorate/cluster/load/load-agent'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import { LoadSamples } from '../../src/features/diagnosis/load-samples.ts'
import { ServerDiagnosis } from '../../src/features/diagnosis/server-diagnosis.ts'
import { Ensemble } from '../../src/ensemble/ensemble.ts'
import { Ticker } from '../../src/event-loop/timers.ts'
import { Maintenance } from '../../src/features/maintenance/maintenance.ts'
import { MemoryMonitor } from '../../src/features/memory/memory-monitor.ts'
import { ClientPort } from '../../src/network/client-port/client-port.ts'
import { PartitionHost } from '../../src/partitions/partition-host.ts'
import { ReplicaDriver } from '../../src/replica-driver.ts'
import { Server } from '../../src/server.ts'
import { DataLock } from '../../src/storage/data-lock.ts'
import { ReplicaFiles } from '../../src/storage/replica-files.ts'
import { SnapshotManager } from '../../src/storage/snapshot-manager.ts'
import { ServerTracer } from '../../src/features/tracing/server-tracer.ts'
import { temporaryDirectory, temporaryFile } from '../server-fixture.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { freePorts } from '../../../../harness/ports.ts'

/** The classes and methods whose order matters. */
const coreSteps = {
  ensemble: [Ensemble, 'openPorts', 'closePorts', 'close'],
  groups: [PartitionHost, 'start', 'stop'],
  replica: [ServerReplica, 'start'],
  driver: [ReplicaDriver, 'stop'],
  clientPort: [ClientPort, 'listen', 'stopAccepting', 'closeAll'],
  ticker: [Ticker, 'stop'],
  diagnosis: [ServerDiagnosis, 'flush'],
  snapshots: [SnapshotManager, 'stop'],
  files: [ReplicaFiles, 'close'],
  lock: [DataLock, 'release'],
  tracer: [ServerTracer, 'stop'],
} as const

/** The background duties are independent. Those that are called in one event-loop iteration form one step. */
const duties = {
  memory: [MemoryMonitor, 'start', 'stop'],
  backups: [BackupSchedule, 'start', 'stop'],
  files: [ReplicaFiles, 'start'],
  autopilot: [Agent, 'start', 'stop'],
  autoscaling: [LoadAgent, 'start', 'stop'],
  load: [LoadSamples, 'start', 'stop'],
  maintenance: [Maintenance, 'close'],
} as const

type Method = (...args: unknown[]) => unknown

/** Records the first call of each method. The backups stop slowly, to show what waits for them. */
function recordSteps(t: TestContext): () => string[] {
  let steps: string[][] = []
  let openStep: string[] | undefined
  const seen = new Set<string>()
  const record = (name: string, isDuty: boolean): void => {
    if (seen.has(name)) return
    seen.add(name)
    if (isDuty && openStep !== undefined) return void openStep.push(name)
    steps.push([name])
    openStep = isDuty ? steps.at(-1) : undefined
    queueMicrotask(() => (openStep = undefined))
  }
  for (const table of [coreSteps, duties])
    for (const [part, [owner, ...methods]] of Object.entries(table))
      for (const method of methods) {
        const prototype = owner.prototype as unknown as Record<string, Method>
        const original = prototype[method]
        const name = `${part}.${method}`
        t.mock.method(prototype, method, function (this: unknown, ...args: unknown[]) {
          record(name, table === duties)
          const result = original.apply(this, args)
          if (name !== 'backups.stop') return result
          return (async () => {
            await result
            while (!seen.has('clientPort.closeAll')) await delay(5)
            await delay(20)
            record('the backups have stopped', false)
          })()
        })
      }
  return () => {
    const taken = steps.map((names) => names.toSorted().join(', '))
    steps = []
    return taken
  }
}

/** Starts and stops a server with backups and tracing. It sends no request, so it exports no trace. */
async function stepsOf(t: TestContext, lines: readonly string[]) {
  const [tracePort] = await freePorts(1)
  const text = [
    `dataDir=${dirname(temporaryFile('myid', '1'))}`,
    `quorate.backup.dir=${temporaryDirectory()}`,
    `quorate.traces.endpoint=http://127.0.0.1:${tracePort}`,
    ...lines,
  ].join('\n')
  const { config } = resolveConfig({ file: readConfigFile(temporaryFile('zoo.cfg', text)) })
  const take = recordSteps(t)
  const server = await Server.start({ config, ensemble: config.ensemble, log: new LineLog() })
  const start = take()
  await server.stop()
  return { start, stop: take() }
}

const standalone = ['clientPort=0', 'clientPortAddress=127.0.0.1']

it('starts and stops the parts of a standalone server in order', async (t) => {
  const steps = await stepsOf(t, standalone)
  assert.deepEqual(steps.start, [
    'memory.start',
    'replica.start',
    'clientPort.listen',
    'backups.start, files.start, load.start',
  ])
  assert.deepEqual(steps.stop, [
    'ticker.stop',
    'backups.stop, load.stop, maintenance.close, memory.stop',
    'clientPort.stopAccepting',
    'driver.stop',
    'diagnosis.flush',
    'snapshots.stop',
    'clientPort.closeAll',
    'the backups have stopped',
    'files.close',
    'lock.release',
    'tracer.stop',
  ])
})

it('starts and stops the parts of an ensemble member in order', async (t) => {
  const [quorumPort, electionPort, clientPort] = await freePorts(3)
  const member = [
    'initLimit=10',
    'syncLimit=5',
    'standaloneEnabled=false',
    'reconfigEnabled=true',
    'quorate.autopilot=true',
    'quorate.autoscale.observers=0..2',
    `server.1=127.0.0.1:${quorumPort}:${electionPort};127.0.0.1:${clientPort}`,
  ]
  const steps = await stepsOf(t, member)
  assert.deepEqual(steps.start, [
    'memory.start',
    'ensemble.openPorts',
    'clientPort.listen',
    'replica.start',
    'autopilot.start, autoscaling.start, backups.start, files.start, load.start',
  ])
  assert.deepEqual(steps.stop, [
    'ticker.stop',
    'autopilot.stop, autoscaling.stop, backups.stop, load.stop, maintenance.close, memory.stop',
    'clientPort.stopAccepting',
    'ensemble.closePorts',
    'driver.stop',
    'diagnosis.flush',
    'snapshots.stop',
    'clientPort.closeAll',
    'the backups have stopped',
    'ensemble.close',
    'files.close',
    'lock.release',
    'tracer.stop',
  ])
})

it('starts and stops the parts of a partitioned server in order', async (t) => {
  // On threads of their own, the groups' parts are not observed.
  const partitioned = ['quorate.partitions=/t/*', 'quorate.partitions.threads=true']
  const steps = await stepsOf(t, [...standalone, ...partitioned])
  assert.deepEqual(steps.start, [
    'memory.start',
    'groups.start',
    'replica.start',
    'clientPort.listen',
    'backups.start, files.start, load.start',
  ])
  assert.deepEqual(steps.stop, [
    'ticker.stop',
    'backups.stop, load.stop, maintenance.close, memory.stop',
    'clientPort.stopAccepting',
    'groups.stop',
    'driver.stop',
    'diagnosis.flush',
    'snapshots.stop',
    'clientPort.closeAll',
    'the backups have stopped',
    'files.close',
    'lock.release',
    'tracer.stop',
  ])
})
