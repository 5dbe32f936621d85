/** Third-party clients keep their sessions and their acknowledged writes while servers are killed. */
import assert from 'node:assert/strict'
import { fork, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { type Client, CreateMode, createClient, Exception } from 'node-zookeeper-client'
import { ChildProgram } from '../../harness/child-program.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { python, runZkCli, zkCliCommand } from '../../harness/foreign-programs.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { type ProgramResult, runProgram } from '../../harness/run-program.ts'
import { eventually } from '../../harness/wait.ts'

import { installAddon } from './addon.ts'
import type { WriterMessage } from './addon-writer.ts'

const timeout = 180_000
const kills = 4
const killPlan = { killCount: kills, roles: ['leader', 'follower'] } as const

/** Calls `create` with new names during the kills, and once more afterwards. @returns the acknowledged names */
async function createDuringKills(
  ensemble: Ensemble,
  prefix: string,
  create: (name: string) => Promise<boolean>,
): Promise<readonly string[]> {
  const acknowledged: string[] = []
  /** A client can take seconds to reconnect, and the next kill must happen while it writes. */
  const wroteAgain = (): Promise<true> => {
    const count = acknowledged.length
    return eventually({ what: `more nodes ${prefix}`, timeoutMs: 60_000 }, () =>
      acknowledged.length > count ? true : undefined,
    )
  }
  const state = { isOver: false }
  const over = ensemble
    .killInTurn({ ...killPlan, afterRestart: wroteAgain })
    .finally(() => (state.isOver = true))
  const createNext = async (i: number): Promise<void> => {
    if (await create(`${prefix}${i}`)) acknowledged.push(`${prefix}${i}`)
  }
  let i = 0
  while (!state.isOver) await createNext(i++)
  await over
  await createNext(i)
  return acknowledged
}

function connected(servers: string): Promise<Client> {
  const client = createClient(servers, { sessionTimeout: 30_000 })
  return new Promise((resolve) => {
    client.once('connected', () => resolve(client))
    client.connect()
  })
}

function wholeLines(text: string): string {
  return text.slice(0, text.lastIndexOf('\n') + 1)
}

/** Enters a command in zkCli, and waits until what it prints next matches. @returns the first group of the match */
function askZkCli(zkCli: ChildProgram, command: string, answer: RegExp): Promise<string> {
  const outputStart = zkCli.output.length
  const errorsStart = zkCli.errors.length
  zkCli.write(`${command}\n`)
  return zkCli.eventually(`zkCli to answer ${command}`, () => {
    const printed = [zkCli.output.slice(outputStart), zkCli.errors.slice(errorsStart)]
    return answer.exec(printed.map(wholeLines).join(''))?.[1]
  })
}

describe('while servers are killed', () => {
  let ensemble: Ensemble
  let reader: Client
  let addon: string
  before(async () => {
    installForeignPrograms()
    // Nothing else happens meanwhile in this process, so no session may be open yet.
    addon = installAddon()
    ensemble = await Ensemble.start({ voters: ['quorate', 'quorate', 'quorate'] })
    reader = await connected(ensemble.connectString)
  })
  after(async () => {
    reader.close()
    await ensemble.dispose()
  })

  /** The children of the root whose names begin with this, after all that was acknowledged. */
  async function found(prefix: string): Promise<ReadonlySet<string>> {
    const create = promisify<string, Buffer, number, string>(reader.create.bind(reader))
    await create(`/read-${prefix}`, Buffer.of(), CreateMode.PERSISTENT)
    const children = await new Promise<readonly string[]>((resolve, reject) =>
      reader.getChildren(
        '/',
        () => {},
        (error, names) => (error === null ? resolve(names) : reject(error)),
      ),
    )
    return new Set(children.filter((name) => name.startsWith(prefix)))
  }

  test(
    'node-zookeeper-client keeps its session and what it wrote',
    { timeout },
    async (context) => {
      const client = await connected(ensemble.connectString)
      context.after(() => client.close())
      const session = client.getSessionId().toString('hex')
      const create = promisify<string, Buffer, number, string>(client.create.bind(client))
      await create('/ephemeral', Buffer.of(), CreateMode.EPHEMERAL)
      const acknowledged = await createDuringKills(ensemble, 'js-', async (name) => {
        for (;;) {
          try {
            await create(`/${name}`, Buffer.of(), CreateMode.PERSISTENT)
            return true
          } catch (error) {
            const { code } = error as Exception
            if (code === Exception.NODE_EXISTS) return true
            assert.equal(code, Exception.CONNECTION_LOSS)
          }
        }
      })
      assert.equal(client.getSessionId().toString('hex'), session)
      assert.ok(acknowledged.length > kills)
      assert.deepEqual(await found('js-'), new Set(acknowledged))
      assert.deepEqual(await found('ephemeral'), new Set(['ephemeral']))
    },
  )

  /** A client in a process of its own, which reports each acknowledged write and finally a summary. */
  interface Writer {
    /** The last message. */
    readonly latest: () => WriterMessage | undefined
    readonly end: () => void
  }

  /** Kills servers while the writer runs, and checks that it keeps its session and its acknowledged writes. */
  async function writeThroughKills(name: string, prefix: string, writer: Writer): Promise<void> {
    const wrote = (count: number): Promise<true> =>
      eventually({ what: `${count} writes of ${name}`, timeoutMs: 60_000 }, () => {
        const latest = writer.latest()
        return typeof latest === 'number' && latest >= count ? true : undefined
      })
    await wrote(0)
    // It may pause for seconds when it has tried all servers in vain. The write under way may have been acknowledged before.
    await ensemble.killInTurn({
      ...killPlan,
      afterRestart: () => wrote((writer.latest() as number) + 2),
    })
    writer.end()
    const { acknowledged, sessions } = await eventually(
      { what: `the report of ${name}`, timeoutMs: 60_000 },
      () => {
        const latest = writer.latest()
        return typeof latest === 'object' ? latest : undefined
      },
    )
    assert.ok(sessions.length > 1, `${sessions.length} connections`)
    assert.equal(new Set(sessions).size, 1, sessions.join(', '))
    assert.ok(acknowledged.length > kills)
    assert.deepEqual(await found(prefix), new Set([...acknowledged, `${prefix}ephemeral`]))
  }

  test('the addon zookeeper keeps its session and what it wrote', { timeout }, async (context) => {
    const script = join(import.meta.dirname, 'addon-writer.ts')
    const args = [addon, ensemble.connectString, 'addon-']
    const child = fork(script, args, { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
    context.after(() => child.kill('SIGKILL'))
    let latest: WriterMessage | undefined
    child.on('message', (message: WriterMessage) => (latest = message))
    await writeThroughKills('the addon', 'addon-', {
      latest: () => latest,
      end: () => child.send('end'),
    })
  })

  test('kazoo keeps its session and what it wrote', { timeout }, async (context) => {
    const script = join(import.meta.dirname, 'kazoo', 'writer.py')
    const child = spawn(python, [script, ensemble.connectString, 'kazoo-'], {
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    context.after(() => child.kill('SIGKILL'))
    let latest: WriterMessage | undefined
    createInterface({ input: child.stdout }).on('line', (line) => {
      latest = JSON.parse(line) as WriterMessage
    })
    await writeThroughKills('kazoo', 'kazoo-', {
      latest: () => latest,
      end: () => child.stdin.end('end\n'),
    })
  })

  test('zkCli keeps its session and what it wrote', { timeout }, async () => {
    const args = ['-waitforconnection', '-server', ensemble.connectString]
    await using zkCli = await ChildProgram.start(zkCliCommand(args))
    const ask = (command: string, answer: RegExp) => askZkCli(zkCli, command, answer)
    const ownerOf = (path: string): Promise<string> =>
      ask(`stat ${path}`, /^ephemeralOwner = (0x[0-9a-f]+)$/m)
    await ask('create -e /java-before', /^(Created) /m)
    const session = await ownerOf('/java-before')
    assert.notEqual(session, '0x0')
    const acknowledged = await createDuringKills(ensemble, 'java-', async (name) => {
      for (;;) {
        const answer = await ask(
          `create /${name}`,
          /^(Created|Node already exists|KeeperErrorCode = \w+|Not connected)/m,
        )
        if (answer === 'Created' || answer === 'Node already exists') return true
        assert.equal(answer, 'KeeperErrorCode = ConnectionLoss')
      }
    })
    // The owner of a new ephemeral is the session that it has now.
    await ask('create -e /java-after', /^(Created) /m)
    assert.equal(await ownerOf('/java-after'), session)
    assert.equal(await ownerOf('/java-before'), session)
    assert.ok(acknowledged.length > kills)
    assert.deepEqual(await found('java-'), new Set([...acknowledged, 'java-before', 'java-after']))
  })

  /** Runs one command for each node, and checks the nodes that it reported as created. */
  async function createOneByOne(
    prefix: string,
    run: (path: string) => Promise<ProgramResult>,
    isCreated: (result: ProgramResult) => boolean,
  ): Promise<void> {
    const tried = new Set<string>()
    const acknowledged = await createDuringKills(ensemble, prefix, async (name) => {
      tried.add(name)
      return isCreated(await run(`/${name}`))
    })
    assert.equal(acknowledged.at(-1), [...tried].at(-1), 'the last one, when all is quiet')
    assert.ok(acknowledged.length > kills, `${acknowledged.length} of ${tried.size} came through`)
    const names = await found(prefix)
    for (const name of acknowledged) assert.ok(names.has(name), `${name} is lost`)
    for (const name of names) assert.ok(tried.has(name), `nobody has asked for ${name}`)
  }

  test('the C client is never told of a write that is lost', { timeout }, () =>
    createOneByOne(
      'c-',
      (path) =>
        runProgram({
          command: '/usr/lib/zookeeper/bin/cli_mt',
          args: ['-h', ensemble.connectString, '-c', `create ${path}`],
          timeoutMs: 30_000,
        }),
      ({ output, errors }) => /rc = 0\b/.test(output + errors),
    ),
  )

  test('zkCli is never told of a write that is lost', { timeout }, () =>
    createOneByOne(
      'cli-',
      (path) => runZkCli(['-server', ensemble.connectString, 'create', path]),
      ({ output, errors }) => /Created \/cli-/.test(output + errors),
    ),
  )
})
