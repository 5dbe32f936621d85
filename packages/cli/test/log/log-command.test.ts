/** `quorate log`, on a log that Apache ZooKeeper 3.8.0 wrote and its TxnLogToolkit printed in the time zone UTC. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { partitionGuardName, versionDirectory } from '@quorate/log/disk/data-directories'
import { writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { run } from '../../src/log/log-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixture, fixturePath, jsonLines, runTool } from '../tool-run.ts'

const root = scratchFolder()

const wholePath = fixturePath('log.1.from-3.8.0')
const whole = fixture('log.1.from-3.8.0')
const dataEnd = whole.findLastIndex((byte) => byte !== 0) + 1
const fourthStart = recordStart(3)

function recordStart(index: number): number {
  let at = 16
  for (let i = 0; i < index; i++) at += 13 + whole.readInt32BE(at + 8)
  return at
}

function put(name: string, bytes: Uint8Array): string {
  const path = join(root, name)
  writeFileSync(path, bytes)
  return path
}

/** The log with one bit of the fourth record flipped. */
function damaged(): Buffer {
  const bytes = Buffer.from(whole)
  bytes[fourthStart + 20] ^= 1
  return bytes
}

/** The parts of the listing that do not depend on the time zone, without the multis. */
function comparable(text: string): readonly string[] {
  return text
    .split('\n')
    .filter((line) => !line.includes(' multi '))
    .map((line) => line.replace(/^.* (?=session 0x)/, ''))
}

const log = (...args: readonly string[]) => runTool(run, args)

describe('quorate log', () => {
  it('prints what Apache prints, except for line breaks, control characters and multis', async () => {
    const printed = fixture('log.1.from-3.8.0.txt')
      .toString()
      .replaceAll('}\n]', '}]')
      .replace('\0\ufffd\n', '\\u0000\ufffd\\n')
    const { code, output, notices } = await log(wholePath)
    assert.deepEqual([code, notices], [0, []])
    assert.deepEqual(comparable(output), comparable(printed))
    assert.match(output, /multi create:\/m,1,\[31,s\{'world,'anyone\}\],false,2;setData:\/m,2,1;/)
    assert.match(output, /^2026-11-22T16:48:39\.\d{3}Z session 0x/m)
  })

  it('selects by path, also within a multi, and by the times that it prints', async () => {
    const zxids = async (...flags: string[]) =>
      jsonLines((await log(wholePath, '--json', ...flags)).output).map(({ zxid }) => zxid)
    assert.deepEqual((await zxids('--path', '/a')).slice(0, 2), ['0x2', '0x3'])
    assert.ok(!(await zxids('--path', '/a/b/')).includes('0x2'))
    assert.match((await log(wholePath, '--path', '/m')).output, /^\S+ session .* multi create:\/m,/)
    assert.equal((await log(wholePath, wholePath, '--path', '/mm')).output, '')
    const all = jsonLines((await log(wholePath, '--json')).output)
    const [time] = /^\S+(?= .* zxid 0x5 )/m.exec((await log(wholePath)).output)!
    assert.deepEqual(
      await zxids('--from-time', time, '--to-time', time),
      all.filter((each) => each['time'] === time).map(({ zxid }) => zxid),
    )
  })

  it('reads all logs of a data directory, of all its groups', async () => {
    const directory = fixturePath('partitioned-v1/logs')
    const { code, output } = await log(directory, '--verify')
    assert.equal(code, 0)
    assert.deepEqual(
      output.replaceAll(directory, '').match(/^[^:\n]+/gm),
      ['', '/groups/1', '/groups/2'].map((group) => `${group}/version-2/log.1`),
    )
    assert.match(
      (await log(directory, '--path', '/units/a/x')).output,
      /groups.* <==\n.*;import 3 into/,
    )
    assert.match((await log(fixturePath('partitioned-v1'))).notices.join(), /no transaction logs/)
  })

  it('prints JSON lines', async () => {
    const lines = jsonLines((await log('--json', wholePath)).output)
    assert.equal(lines.length, 35)
    const [first, second] = lines
    assert.deepEqual(
      [first?.['zxid'], first?.['type'], first?.['timeOut']],
      ['0x1', 'createSession', 10_000],
    )
    assert.deepEqual([second?.['path'], second?.['data']], ['/a', 'aGVsbG8='])
  })

  it('prints up to the damage, says where it is, and continues with the next file', async () => {
    const bad = put('damaged', damaged())
    const missing = join(root, 'missing')
    const { code, output, notices } = await log(bad, wholePath, missing)
    assert.equal(code, 1)
    const [first = '', second = ''] = output.split(`==> ${wholePath} <==\n`)
    assert.deepEqual(first.match(/(?<=zxid )0x\w+/g), ['0x1', '0x2', '0x3'])
    assert.doesNotMatch(first, /EOF/)
    assert.match(second, /EOF reached after 35 txns/)
    const place = `quorate log: ${bad} at byte ${fourthStart}: a record's checksum or end marker is wrong`
    assert.ok(notices[0]?.startsWith(place), notices[0])
    assert.ok(notices[1]?.startsWith(`quorate log: ${missing}: it does not exist`), notices[1])
  })

  it('verifies whole, torn and damaged files', async () => {
    const torn = put('torn', whole.subarray(0, dataEnd - 5))
    const bad = put('damaged', damaged())
    const other = put('other', Buffer.from('no log at all, but longer than a header'))
    const { code, output, notices } = await log('--verify', wholePath, torn, bad, other)
    assert.equal(code, 1)
    assert.deepEqual(output.trimEnd().split('\n'), [
      `${wholePath}: 35 transactions, zxid 0x1 to 0x23, whole`,
      `${torn}: 34 transactions, zxid 0x1 to 0x22, torn`,
      `${bad}: 3 transactions, zxid 0x1 to 0x3, damaged`,
      `${other}: 0 transactions, damaged`,
    ])
    assert.match(notices[0] ?? '', /torn at byte \d+: .*may be an incomplete write/)
    assert.match(notices[1] ?? '', /damaged at byte \d+: .*--recover/)
    assert.match(notices[2] ?? '', /other at byte 0: the file does not start with "ZKLG"/)
    const [json] = jsonLines((await log('--verify', '--json', bad)).output)
    assert.deepEqual([json?.['state'], json?.['offset']], ['damaged', fourthStart])
  })

  it('takes what a server writes meanwhile for no damage', async () => {
    const zeros = Buffer.alloc(whole.length - fourthStart)
    const path = put('growing', Buffer.concat([whole.subarray(0, fourthStart), zeros]))
    const lines: string[] = []
    const notices: string[] = []
    const code = await run([path], {
      line(text) {
        lines.push(text)
        put('growing', whole)
      },
      notice: (text) => void notices.push(text),
      flush() {},
    })
    assert.deepEqual([code, notices], [0, []])
    assert.equal(lines.at(-1), 'EOF reached after 3 txns.')
  })

  it('reads transactions of any length, as jute.maxbuffer may allow them', async () => {
    const data = Buffer.alloc(3_000_000)
    const header = { clientId: 1n as SessionId, cxid: 1, zxid: 1, time: 1_000 }
    const set = { type: OpCode.setData, path: '/large', data, version: 1 } as const
    const txnLog = new TxnLog(toolDisk, root, { preallocateBytes: 0 })
    for (const [i, body] of [set, { type: OpCode.multi, txns: [set] } as const].entries()) {
      const zxid = i + 1
      const of = { ...header, zxid, type: body.type }
      txnLog.append(zxid, encode(txn, { header: of, body, digest: undefined }))
    }
    await new Promise<void>((resolve, reject) =>
      txnLog.close((error) => (error === undefined ? resolve() : reject(error))),
    )
    const { output, notices } = await runTool(run, ['--verify', join(root, 'log.1')])
    assert.deepEqual(notices, [])
    assert.match(output, /2 transactions, zxid 0x1 to 0x2, whole/)
  })

  it('prints one line per transaction, without control characters in any field', async () => {
    const text = 'a\nb\r\u001b[31m\u007f\u009b\u2028\u202e'
    const acl = [{ perms: 31, id: { scheme: text, id: text } }]
    const set = { type: OpCode.setData, path: text, data: Buffer.from(text), version: 1 } as const
    const bodies = [
      set,
      { type: OpCode.setACL, path: text, acl, version: 1 },
      { type: OpCode.closeSession, paths2Delete: [text] },
      { type: OpCode.multi, txns: [set] },
    ] as const
    const directory = mkdtempSync(join(root, 'controls-'))
    const txnLog = new TxnLog(toolDisk, directory, { preallocateBytes: 0 })
    for (const [i, body] of bodies.entries()) {
      const header = { clientId: 1n as SessionId, cxid: 1, zxid: i + 1, time: 0, type: body.type }
      txnLog.append(i + 1, encode(txn, { header, body, digest: undefined }))
    }
    await new Promise((resolve) => txnLog.close(resolve))
    const listing = (await log(join(directory, 'log.1'))).output.trimEnd().split('\n')
    const json = (await log('--json', join(directory, 'log.1'))).output
    assert.equal(listing.length, bodies.length + 2)
    for (const line of [...listing, ...json.split('\n')])
      assert.doesNotMatch(line, /[\p{Cc}\u2028\u202e]/u)
    assert.ok(listing[1].includes(String.raw`a\nb\r\u001b[31m\u007f\u009b\u2028\u202e,`))
    assert.equal(jsonLines(json)[0]['path'], text)
  })

  it('calls a whole record damaged that holds no transaction', async () => {
    const bytes = Buffer.from(whole)
    // Make the path's length exceed the record, and keep the checksum valid.
    const start = recordStart(1)
    const length = bytes.readInt32BE(start + 8)
    bytes.writeInt32BE(0x00ff_ffff, start + 12 + 32)
    bytes.writeUInt32BE(adler32(1, bytes, start + 12, start + 12 + length), start + 4)
    const path = put('senseless', bytes)
    const { code, notices } = await log('--verify', path)
    assert.equal(code, 1)
    const place = `quorate log: ${path} at byte ${start}: the record of zxid 0x2 has a correct checksum`
    assert.ok(notices[0]?.startsWith(place), notices[0])
  })

  it('recovers what stands before the damage, and overwrites nothing', async () => {
    const hurt = put('hurt', damaged())
    const { code, output } = await log('--recover', hurt)
    assert.equal(code, 0)
    const [copied, rest] = output.split('\n')
    assert.equal(copied, `${hurt}: 3 transactions up to zxid 0x3 copied to ${hurt}.fixed`)
    const place = `Omitted ${dataEnd - fourthStart} bytes, starting at byte ${fourthStart}`
    assert.ok(rest?.startsWith(place), rest)
    assert.deepEqual(readFileSync(`${hurt}.fixed`), whole.subarray(0, fourthStart))

    const again = await log('--recover', hurt)
    assert.equal(again.code, 1)
    assert.match(again.notices[0] ?? '', /hurt\.fixed already exists/)
    assert.equal((await log('--recover', hurt, '--output', hurt)).code, 1)
    assert.deepEqual(readFileSync(hurt), damaged())
  })

  it('chops behind a zxid, and says when damage comes before it', async () => {
    const short = join(root, 'short')
    const { code, output } = await log(wholePath, '--chop', '0x3', '--output', short)
    assert.equal(code, 0)
    assert.ok(output.startsWith(`${wholePath}: 3 transactions up to zxid 0x3 copied to ${short}\n`))
    assert.deepEqual(readFileSync(short), whole.subarray(0, fourthStart))

    const hurt = await log(put('hurt-too', damaged()), '--chop', '9', '--json')
    assert.equal(hurt.code, 1)
    assert.equal(jsonLines(hurt.output)[0]?.['endedBy'], 'damage')
  })

  it('leaves no copy behind when there is nothing to copy', async () => {
    const empty = put('empty', new Uint8Array(0))
    const { code, notices } = await log('--recover', empty)
    assert.equal(code, 1)
    assert.match(notices[0] ?? '', /empty at byte 0: the file has no intact header/)
    assert.equal(existsSync(`${empty}.fixed`), false)
  })

  it('refuses wrong arguments with 2', async () => {
    const { code, notices } = await log()
    assert.equal(code, 2)
    assert.match(notices[0] ?? '', /No log file or data directory was given/)
  })
})

it('skips the file that marks a directory as partitioned, unless it holds something else', async () => {
  const dataDir = join(root, 'partitioned')
  const marker = { patterns: ['/t/*'], serverId: 0 }
  await new Promise((resolve) =>
    writePartitionMarker(toolDisk, { dataDir, dataLogDir: dataDir }, marker, resolve),
  )
  const guard = join(versionDirectory(dataDir), partitionGuardName)
  for (const flags of [[], ['--json'], ['--verify']]) {
    const { code, notices } = await runTool(run, [wholePath, guard, ...flags])
    assert.equal(code, 0)
    assert.match(notices.join(), /skipped .* partitioned/)
  }
  writeFileSync(guard, 'x'.repeat(100))
  assert.equal((await runTool(run, [guard])).code, 1)
})
