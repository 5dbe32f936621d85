import assert from 'node:assert/strict'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
} from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { AuditFile } from '../../src/audit/audit-file.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const root = temporaryDirectory()

function open(name: string, fileBytesMax = 0, keptFileCount = 2) {
  const path = join(root, name)
  const log = new LineLog()
  const file = new AuditFile({ file: path, fileBytesMax, keptFileCount }, log, (n) => `lost ${n}\n`)
  const write = (...lines: string[]): void => {
    for (const line of lines) {
      file.add(`${line}\n`)
      file.flush()
    }
  }
  const read = (suffix = ''): string => readFileSync(path + suffix, 'utf8')
  return { file, path, log, write, read, codes: () => log.lines.map(({ code }) => code) }
}

test('the file is rotated at its size limit, and the deletion of an old one is logged', () => {
  const { file, log, write, read } = open('size/audit', 4)
  write('1', '2', '3', '4', '5', '6', '7')
  file.close()
  assert.deepEqual(readdirSync(join(root, 'size')).toSorted(), ['audit', 'audit.1', 'audit.2'])
  assert.deepEqual([read('.2'), read('.1'), read()], ['3\n4\n', '5\n6\n', '7\n'])
  assert.deepEqual(
    log.lines.map(({ message }) => message.includes('deleted')),
    [false, false, true],
  )
})

test('another program can rename or truncate the file', () => {
  const { file, path, write, read } = open('external')
  write('1')
  renameSync(path, `${path}.old`)
  write('2')
  file.check()
  write('3')
  assert.deepEqual([read('.old'), read()], ['1\n2\n', '3\n'])
  truncateSync(path)
  write('4')
  file.close()
  assert.equal(read(), '4\n')
})

test('a failed rotation is reported once and loses nothing', () => {
  const { file, path, write, read, codes } = open('stuck', 2, 1)
  mkdirSync(`${path}.1`)
  write('1', '2')
  file.close()
  assert.equal(read(), '1\n2\n')
  assert.deepEqual(codes(), ['AUDIT_ROTATION_FAILED'])
})

if (existsSync('/dev/full')) {
  test('on a full disk entries wait, and those that do not fit are counted', () => {
    symlinkSync('/dev/full', join(root, 'full'))
    const { file, path, write, read, codes } = open('full')
    const mebibyte = 'x'.repeat(1_048_575)
    write(...Array.from({ length: 19 }, () => mebibyte))
    assert.deepEqual(codes(), ['AUDIT_WRITE_FAILED', 'AUDIT_ENTRIES_LOST'])
    rmSync(path)
    file.check()
    write('next')
    file.close()
    assert.ok(read() === `${`${mebibyte}\n`.repeat(16)}lost 3\nnext\n`)
    assert.equal(codes().at(-1), 'AUDIT_RESUMED')
  })

  test('entries that still wait at the stop are reported as lost', () => {
    symlinkSync('/dev/full', join(root, 'stop'))
    const { file, log, write } = open('stop')
    write('1', '2')
    file.close()
    assert.match(log.lines.at(-1)!.message, /2 entries are lost/)
  })
}
