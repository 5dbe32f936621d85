/** The CA and all certificates of a three-server ensemble are replaced under load, by the steps in the manual. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { ZooKeeper } from '@quorate/client'
import { DevelopmentCa } from '@quorate/security/development-ca'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePorts } from '../../harness/ports.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'
import { WriteLoad } from '../../harness/write-load.ts'

const host = '127.0.0.1'
const sessionsPerServer = 4
const wait = (what: string) => ({ what, timeoutMs: 60_000 })
const countOf = (member: EnsembleMember, code: string): number =>
  member.log().split(code).length - 1

test(
  'no session is lost while the CA and all certificates are rotated',
  { timeout: 300_000 },
  async (t) => {
    const directory = scratchDirectory('rotation')
    const path = (name: string): string => join(directory, `${name}.pem`)
    const publish = (name: string, content: string): void => {
      writeFileSync(path('next'), content)
      renameSync(path('next'), path(name))
    }
    const issueAll = async (ca: DevelopmentCa): Promise<void> => {
      for (const name of ['server1', 'server2', 'server3', 'client']) {
        const { key, cert } = await ca.issue({ name, hosts: [host] })
        publish(name, key + cert)
      }
    }
    const [oldCa, newCa] = await Promise.all([DevelopmentCa.create(), DevelopmentCa.create()])
    publish('trust', oldCa.cert)
    await issueAll(oldCa)
    const oldClient = readFileSync(path('client'))

    const ensemble = await Ensemble.create({
      voters: ['quorate', 'quorate', 'quorate'],
      configuration: ['sslQuorum=true', 'quorate.ssl.reloadIntervalMs=200'],
    })
    const clients: ZooKeeper[] = []
    t.after(async () => {
      await Promise.allSettled(clients.map((zk) => zk.close()))
      await ensemble.dispose()
    })
    const ports = await freePorts(3)
    for (const { id, configurationFile } of ensemble.members) {
      const stores = ['ssl.', 'ssl.quorum.'].flatMap((prefix) => [
        `${prefix}keyStore.location=${path(`server${id}`)}`,
        `${prefix}trustStore.location=${path('trust')}`,
      ])
      const port = [`secureClientPort=${ports[id - 1]}`, `secureClientPortAddress=${host}`]
      appendFileSync(configurationFile, [...port, ...stores, ''].join('\n'))
    }
    await ensemble.startInOrder([2, 3])

    // The client reads these files again for each connection.
    const tls = { ca: path('trust'), cert: path('client'), key: path('client') }
    const stateChanges: string[] = []
    for (let i = 0; i < 3 * sessionsPerServer; i++) {
      const zk = new ZooKeeper(`${host}:${ports[i % 3]}`, { tls, timeout: 60_000 })
      clients.push(zk)
      await zk.sync()
      zk.on('state', ({ state }) => stateChanges.push(state))
    }
    const sessionIds = clients.map(({ sessionId }) => sessionId)
    let isLeaderKilled = false
    const loads = clients.map((zk, i) => {
      const load = new WriteLoad(`/session${i}`, {
        isRetried: ({ retryable }) => isLeaderKilled && retryable,
      })
      load.start(zk)
      return load
    })
    const awaitProgress = () => Promise.all(loads.map((load) => load.awaitProgress(21)))
    const reloads = (): number[] =>
      ensemble.members.map((one) => countOf(one, 'TLS_CERTIFICATE_RELOADED'))
    const step = async (change: () => void | Promise<void>): Promise<void> => {
      const before = reloads()
      await change()
      // Each server reloads twice: for its clients and for its peers.
      await eventually(
        wait('all servers to reload'),
        () => reloads().every((count, i) => count >= before[i]! + 2) || undefined,
      )
      await awaitProgress()
    }
    const terms = (): number[] => ensemble.members.map((member) => countOf(member, 'TERM_STARTED'))
    await awaitProgress()
    const termsBefore = terms()

    await step(() => publish('trust', oldCa.cert + newCa.cert))
    await step(() => issueAll(newCa))
    await step(() => publish('trust', newCa.cert))

    assert.deepEqual(stateChanges, [])
    assert.deepEqual(terms(), termsBefore)
    for (const [i, member] of ensemble.members.entries()) {
      const socket = connect({
        host,
        port: ports[i]!,
        ca: newCa.cert,
        cert: oldClient,
        key: oldClient,
      })
      await once(socket, 'secureConnect')
      assert.ok(socket.getPeerX509Certificate()!.checkIssued(new X509Certificate(newCa.cert)))
      socket.on('error', () => {})
      await member.program.awaitOutput(/not from a CA in the trust store/)
      socket.destroy()
    }

    // The other two servers, which have never restarted, must now connect to each other with the new certificates.
    isLeaderKilled = true
    await ensemble.killAndRestart()
    await awaitProgress()
    await Promise.all(loads.map((load) => load.stop()))

    for (const [i, zk] of clients.entries()) {
      assert.equal(zk.sessionId, sessionIds[i])
      await loads[i]!.verify(zk)
    }
    const writeCount = loads.reduce((sum, load) => sum + load.acknowledgedCount, 0)
    t.diagnostic(`${writeCount} writes were acknowledged`)
  },
)
