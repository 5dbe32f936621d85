import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, it } from 'node:test'
import type { ConfigError } from '../src/problems/config-problem.ts'
import { resolveConfig } from '../src/server-config.ts'
import { readConfigFile } from '../src/sources/config-text.ts'
import { warningsOf } from './config-fixture.ts'
import { scratchDirectory } from '../../../harness/scratch.ts'

const top = scratchDirectory('config')
let root = ''
beforeEach(() => {
  root = mkdtempSync(join(top, 'case-'))
})

function putData(name: string, file = 'log.1', encoding: BufferEncoding = 'utf8'): void {
  mkdirSync(Buffer.from(`${root}/${name}/version-2`, encoding), { recursive: true })
  writeFileSync(Buffer.from(`${root}/${name}/version-2/${file}`, encoding), '')
}

function resolve(lines: string, encoding: BufferEncoding = 'utf8') {
  const path = join(root, 'zoo.cfg')
  writeFileSync(path, `clientPort=0\n${lines.replaceAll('@', root)}\n`, encoding)
  const resolved = resolveConfig({ file: readConfigFile(path) })
  const { dataDir, dataLogDir } = resolved.config
  return {
    dataDir: dataDir.replace(root, '@'),
    dataLogDir: dataLogDir.replace(root, '@'),
    warnings: warningsOf(resolved),
  }
}

describe('a data directory with a non-ASCII name', () => {
  it('is read from Latin-1, UTF-16 and escapes without a warning', () => {
    const expected = { dataDir: '@/données', dataLogDir: '@/données', warnings: '' }
    assert.deepEqual(resolve('dataDir=@/données', 'latin1'), expected)
    assert.deepEqual(resolve('dataDir=@/données', 'utf16le'), expected)
    assert.deepEqual(resolve(String.raw`dataDir=@/donn\u00e9es`), expected)
    assert.deepEqual(readdirSync(root), ['zoo.cfg'])
  })

  for (const [writer, encoding, written, name] of [
    ['Java in a UTF-8 locale', 'utf8', 'données', 'donnÃ©es'],
    ['Java in a UTF-8 locale, ending in byte A0', 'utf8', 'là', 'lÃ\u00a0'],
    ['Java in the C locale', 'utf8', 'données', 'donn??es'],
    ['Java in the C locale, from Latin-1', 'latin1', 'données', 'donn?es'],
    ['Quorate', 'utf8', 'données', 'données'],
  ] as const) {
    it(`is found where it was put by ${writer}`, () => {
      putData(name)
      const { dataDir, warnings } = resolve(`dataDir=@/${written}`, encoding)
      assert.equal(dataDir, `@/${name}`)
      assert.match(warnings, /^CONFIG_PATH_AMBIGUOUS .*dataDir is taken to be/)
      assert.equal(
        resolve(`dataDir=@/d\ndataLogDir=@/${written}`, encoding).dataLogDir,
        `@/${name}`,
      )
    })
  }

  it('is not hidden by an empty tree under another name', () => {
    putData('données', 'snapshot.0')
    putData('donnÃ©es')
    assert.equal(resolve('dataDir=@/données').dataDir, '@/donnÃ©es')
  })

  it('is the one as written if two have data, with a warning that names the other', () => {
    putData('données')
    putData('donnÃ©es')
    const { dataDir, warnings } = resolve('dataDir=@/données')
    assert.equal(dataDir, '@/données')
    assert.match(warnings, /DATA IS NOT SERVED from \S+donnÃ©es/)
  })

  it('prevents the start if only a directory with its name in another encoding exists', () => {
    mkdirSync(join(root, 'donne\u0301es'))
    assert.throws(() => resolve('dataDir=@/données'), { code: 'CONFIG_UNSUPPORTED' })
  })

  for (const [what, name, nameEncoding, shown] of [
    ['is in Latin-1', 'données', 'latin1', String.raw`donn\xe9es`],
    ['has a replacement character', 'donn\ufffdes', 'utf8', String.raw`donn\xef\xbf\xbdes`],
    ['is decomposed', 'donne\u0301es', 'utf8', String.raw`donne\xcc\x81es`],
  ] as const) {
    it(`prevents the start if its name on disk ${what}, until it is renamed or linked`, () => {
      putData(name, 'log.1', nameEncoding)
      assert.throws(
        () => resolve('dataDir=@/données', 'latin1'),
        ({ code, message }: ConfigError) =>
          code === 'CONFIG_UNSUPPORTED' && message.includes(`$'${root}/${shown}'`),
      )
      symlinkSync(Buffer.from(name, nameEncoding), join(root, 'données'))
      assert.equal(resolve('dataDir=@/données', 'latin1').dataDir, '@/données')
    })
  }
})

describe('a data directory', () => {
  it('loses its quotes and its inline comment, unless the literal name is in use', () => {
    assert.equal(resolve('dataDir="@/d"').dataDir, '@/d')
    assert.equal(resolve('dataDir=@/d # fast disk').dataDir, '@/d')
    putData('d # fast disk')
    assert.equal(resolve('dataDir=@/d # fast disk').dataDir, '@/d # fast disk')
  })

  it('with a variable or Windows separators gets a warning', () => {
    assert.match(resolve('dataDir=${HOME}/d').warnings, /used literally/)
    assert.match(resolve(String.raw`dataDir=C:\zookeeper\data`).warnings, /lost its backslashes/)
  })

  it('must have data or the file initialize if db.autocreate is false', () => {
    const member =
      'dataDir=@\ninitLimit=1\nsyncLimit=1\ndb.autocreate=false\nserver.1=h:1:2\nserver.2=h:3:4\nserver.3=h:5:6'
    writeFileSync(join(root, 'myid'), '1')
    assert.throws(() => resolve(member), { code: 'CONFIG_UNSUPPORTED' })
    writeFileSync(join(root, 'initialize'), '')
    assert.match(resolve(member).warnings, /^CONFIG_SAFETY_LOWERED/)
    rmSync(join(root, 'initialize'))
    putData('.')
    assert.equal(resolve(member).warnings, '')
  })
})
