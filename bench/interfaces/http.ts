/** The part `http`: requests to the JSON API on open connections, beside the same requests to etcd's HTTP gateway. */
import { Agent, request } from 'node:http'
import { adminLogin } from '../../harness/admin-api.ts'
import { type Case, elapsedMs, type Part, type Run } from './case.ts'
import {
  branchesOf,
  createChildren,
  createTree,
  forEachLeaf,
  largeValue,
  nodeCount,
  pathsBelow,
  putKeys,
  smallValue,
  type TestServer,
  withEtcd,
  withQuorate,
} from './test-server.ts'

interface Call {
  /** Such as "GET /v1/node?path=/key". */
  readonly route: string
  readonly body?: object
  readonly login?: string
  /** Text that a complete reply contains. */
  readonly expected?: string
}

interface Load {
  readonly input: string
  readonly count: number
  readonly connections?: number
  readonly quorate: Call
  readonly etcd: Call
}

const agent = new Agent({ keepAlive: true })
/** The first runs of a load are slow, because the server is still compiling its code. */
const loadRepetitions = 7

const range = (query: object, expected: string): Call => ({
  route: 'POST /v3/kv/range',
  body: { serializable: true, ...query },
  expected,
})
const below = (path: string) => ({ key: btoa(`${path}/`), range_end: btoa(`${path}0`) })
const reading = (expected: string): Pick<Load, 'quorate' | 'etcd'> => ({
  quorate: { route: 'GET /v1/node?path=/key', expected },
  etcd: range({ key: btoa('/key') }, btoa(expected.slice(0, 99))),
})
const writing = (data: string): Pick<Load, 'quorate' | 'etcd'> => ({
  quorate: {
    route: 'PUT /v1/node?path=/key',
    body: { value: { encoding: 'utf8', data }, version: -1 },
  },
  etcd: { route: 'POST /v3/kv/put', body: { key: btoa('/key'), value: btoa(data) } },
})
const listing = (route: string, limit: number): Pick<Load, 'quorate' | 'etcd'> => ({
  quorate: {
    route: `GET ${route}?path=/list-${limit}&limit=${limit}`,
    expected: String(limit - 1),
  },
  etcd: range({ ...below(`/list-${limit}`), keys_only: true }, '"kvs"'),
})
const smallRead = reading(smallValue)

/** Each write sets the value for the reads after it. */
const loads: readonly Load[] = [
  { input: '100 bytes', count: 500, ...writing(smallValue) },
  { input: '100 bytes', count: 1_920, connections: 32, ...writing(smallValue) },
  { input: '100 bytes', count: 1_000, ...smallRead },
  { input: '100 bytes', count: 1_920, connections: 32, ...smallRead },
  {
    input: '100 bytes with a login',
    count: 1_000,
    ...smallRead,
    quorate: { ...smallRead.quorate, login: adminLogin },
  },
  { input: '500 KB', count: 20, ...writing(largeValue) },
  { input: '500 KB', count: 20, ...reading(smallValue) },
  { input: '10 children', count: 200, ...listing('/v1/children', 10) },
  { input: '1,000 children', count: 20, ...listing('/v1/children', 1_000) },
  { input: '10,000 names', count: 5, ...listing('/v1/child-names', 10_000) },
  {
    input: 'one server',
    count: 500,
    quorate: { route: 'GET /v1/ensemble' },
    etcd: { route: 'POST /v3/maintenance/status', body: {} },
  },
  {
    input: 'one server',
    count: 50,
    quorate: { route: 'GET /metrics' },
    etcd: { route: 'GET /metrics' },
  },
]

export const http: Part = (plan, time) =>
  withQuorate(plan, (server) =>
    withEtcd(plan, async (etcd) => {
      const etcdUrl = `http://${etcd.address}`
      await server.zk.create('/key', smallValue)
      await putKeys(etcd, ['/key'])
      for (const length of [10, 1_000, 10_000]) {
        await createChildren(server.zk, `/list-${length}`, length)
        await putKeys(etcd, pathsBelow(`/list-${length}`, length))
      }
      for (const { input, count, connections = 1, ...calls } of loads)
        await time({
          name: nameOf(calls.quorate),
          input: `${input}, ${connections} × ${count / connections}`,
          run: sending(server.url, calls.quorate, { count, connections }),
          peersByName: { etcd: sending(etcdUrl, calls.etcd, { count, connections }) },
          repetitions: loadRepetitions,
        })
      await createTree(server.zk, '/tree', plan.nodes)
      await putKeys(
        etcd,
        [...branchesOf('/tree', plan.nodes)].flatMap(([, leaves]) => leaves),
      )
      for (const each of scanCases(server, etcdUrl, plan.nodes)) await time(each)
    }),
  )

function scanCases({ url, zk }: TestServer, etcdUrl: string, count: number): Case[] {
  const expected = '"stoppedBy":null'
  const branch = pathsBelow('/tree', 1)[0]!
  const search = `GET /v1/search?path=${branch}&text=absent&in=both`
  const rows: readonly [Call, number, Case['peersByName']][] = [
    [
      { route: search, expected },
      1_000,
      { 'Reading each value': plainReads(1_000, (path) => zk.get(path)) },
    ],
    [
      { route: 'GET /v1/usage?path=/tree', expected },
      count,
      { 'Reading each Stat': plainReads(count, (path) => zk.exists(path)) },
    ],
    [
      { route: 'GET /v1/export?path=/tree' },
      count,
      { etcd: sending(etcdUrl, range(below('/tree'), '"kvs"')) },
    ],
  ]
  return rows.map(([call, nodes, peersByName]) => ({
    name: nameOf(call),
    input: nodeCount(nodes),
    run: sending(url, call),
    peersByName,
  }))
}

function plainReads(count: number, read: (path: string) => Promise<unknown>): Run {
  return () => elapsedMs(() => forEachLeaf('/tree', count, read))
}

function nameOf({ route }: Call): string {
  return `\`${route.split('?')[0]}\``
}

/** Each connection has one request in flight. */
function sending(origin: string, call: Call, { count = 1, connections = 1 } = {}): Run {
  const [method, path] = call.route.split(' ')
  const { hostname, port } = new URL(origin)
  const body = call.body && Buffer.from(JSON.stringify(call.body))
  const headers = {
    ...(body && { 'content-type': 'application/json' }),
    ...(call.login && { authorization: `digest ${call.login}` }),
  }
  const send = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const sent = request({ agent, hostname, port, method, path, headers }, (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject)
        response.on('end', () => {
          const reply = Buffer.concat(chunks)
          if (response.statusCode === 200 && reply.includes(call.expected ?? '')) resolve()
          else reject(new Error(`${response.statusCode}: ${reply.toString('utf8', 0, 200)}`))
        })
      })
      sent.on('error', reject).end(body)
    })
  const connection = async (): Promise<void> => {
    for (let sent = 0; sent < count / connections; sent++) await send()
  }
  return () => elapsedMs(() => Promise.all(Array.from({ length: connections }, connection)))
}
