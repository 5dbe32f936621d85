/** `quorate server` with settings that were written for Apache ZooKeeper. The tests of the config package cover each rule. */
import assert from 'node:assert/strict'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { ChildProgram } from '../../../../harness/child-program.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { exitOf } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { jsonLines } from '../tool-run.ts'

const root = scratchFolder()
const warnLevel = 40

interface Installation {
  /** Further lines of zoo.cfg. */
  readonly lines?: readonly string[]
  readonly javaEnv?: string
  readonly variables?: NodeJS.ProcessEnv
}

function launch({ lines = [], javaEnv, variables }: Installation): Promise<ChildProgram> {
  const directory = mkdtempSync(join(root, 'apache-'))
  const file = join(directory, 'zoo.cfg')
  const ports = ['clientPort=0', 'clientPortAddress=127.0.0.1', 'admin.enableServer=false']
  writeFileSync(file, [`dataDir=${directory}/data`, ...ports, ...lines].join('\n'))
  if (javaEnv !== undefined) writeFileSync(join(directory, 'java.env'), javaEnv)
  const environment = { JVMFLAGS: '', SERVER_JVMFLAGS: '', ...variables }
  return quorateFromSource.start(['server', file], { directory, environment })
}

async function portOf(server: ChildProgram): Promise<number> {
  const { port } = await server.awaitLogRecord('SERVER_SERVING')
  return port as number
}

/** Stops the server. @returns the messages of its warnings, one per line */
async function stopAndReadWarnings(server: ChildProgram): Promise<string> {
  server.signal('SIGTERM')
  assert.deepEqual(await exitOf(server), { code: 0, errors: '' })
  return jsonLines(server.output)
    .filter(({ level }) => level === warnLevel)
    .map(({ msg }) => msg as string)
    .join('\n')
}

it('takes writes with values that Apache ZooKeeper starts with, and warns of those that it replaces', async () => {
  const flags = [
    '-Djute.maxbuffer=1073741824',
    '-Dzookeeper.extendedTypesEnabled=true',
    '-Dzookeeper.emulate353TTLNodes=true',
  ]
  await using server = await launch({
    lines: ['preAllocSize=64M', 'snapshot.compression.method=snappy'],
    variables: { JVMFLAGS: flags.join(' ') },
  })
  const session = await RawSession.open(await portOf(server))
  assert.equal((await session.create('/a')).err, ErrorCode.Ok)
  await session.close()
  const warnings = await stopAndReadWarnings(server)
  assert.match(warnings, /jute\.maxbuffer=1073741824/)
  assert.match(warnings, /preAllocSize=64M/)
})

it('warns at the start of each setting that does not do what it seems to', async () => {
  await using server = await launch({
    lines: [
      '4lw.commands.whitelist="*"',
      'enforce.auth.enabled=true',
      'enforce.auth.schemes=digets',
      'jute.maxbuffer=1048575',
      'zookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
    ],
    variables: { JVMFLAGS: '-Djute.maxbuffer=8000000' },
  })
  await portOf(server)
  const warnings = await stopAndReadWarnings(server)
  assert.match(warnings, /whitelist.*Remove the quotes/)
  assert.match(warnings, /names digets/)
  assert.match(warnings, /jute\.maxbuffer=1048575 overrides 8000000/)
  assert.match(warnings, /superDigest=<hidden> is in effect/)
})

it('applies the properties in java.env and in KAFKA_OPTS', async () => {
  await using server = await launch({
    javaEnv:
      'SERVER_JVMFLAGS="-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest"\n',
    variables: { KAFKA_OPTS: '-Dzookeeper.4lw.commands.whitelist=ruok,mntr' },
  })
  const port = await portOf(server)
  assert.equal(await fourLetterWord(port, 'ruok'), 'imok')
  const session = await RawSession.open(port)
  const { err } = await session.create('/open')
  session.abandon()
  assert.equal(err, ErrorCode.SessionClosedRequireSaslAuth)
})

it('logs no password of a key store or trust store (CVE-2026-24308)', async () => {
  await using server = await launch({
    lines: ['ssl.keyStore.password=walnut', 'ssl.trustStore.password=hazel'],
  })
  await portOf(server)
  assert.match(await stopAndReadWarnings(server), /ssl\.keyStore\.password/)
  assert.doesNotMatch(server.output, /walnut|hazel/)
})
