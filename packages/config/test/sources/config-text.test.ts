import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import * as fc from 'fast-check'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { resolveConfig } from '../../src/server-config.ts'
import { decodeConfigText, editConfigBytes, readConfigFile } from '../../src/sources/config-text.ts'
import { FileMembershipStore } from '../../../server/src/membership-store/file-membership-store.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'

const root = scratchDirectory('config')

const encoders: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a BOM': (text) => Buffer.from(`\ufeff${text}`),
  'Latin-1': (text) => Buffer.from(text, 'latin1'),
  'UTF-16LE': (text) => Buffer.from(text, 'utf16le'),
  'UTF-16LE with a BOM': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(text, 'utf16le').swap16(),
  'UTF-16BE with a BOM': (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
}

describe('configuration files', () => {
  for (const [name, encode] of Object.entries(encoders)) {
    it(`in ${name} are read, and zoo.cfg keeps its bytes through a reconfiguration`, () => {
      const directory = mkdtempSync(join(root, 'é-'))
      const path = join(directory, 'zoo.cfg')
      const kept = `# café\r\ndataDir=${directory}\r\nclientPort=0\r\ninitLimit=5\r\nsyncLimit=2\r\nreconfigEnabled=true\r\n`
      const servers = [1, 2, 3].map((id) => `server.${id}=h${id}:1:2:participant\r\n`).join('')
      writeFileSync(path, encode(`${kept}dynamicConfigFile=${directory}/servers\r\n`))
      writeFileSync(join(directory, 'servers'), encode(servers))
      writeFileSync(join(directory, 'myid'), encode('2\r\n'))
      writeFileSync(
        join(directory, 'java.env'),
        encode('# café\r\nJVMFLAGS="-Dzookeeper.snapCount=7"\r\n'),
      )
      const load = () => resolveConfig({ file: readConfigFile(path), environment: {} }).config
      const { ensemble, snapCount } = load()
      assert.equal(snapCount, 7)
      assert.equal(ensemble?.serverId, 2)
      const store = FileMembershipStore.open(ensemble.membershipFiles, (line) =>
        assert.fail(line.message),
      )
      store.setCommitted(parseMembership(`${servers.replaceAll('\r', '')}version=9`))
      assert.deepEqual(readFileSync(path).subarray(0, encode(kept).length), encode(kept))
      assert.equal(load().ensemble?.membershipFiles.found.version, 9)
    })
  }

  it('may mix UTF-8 and Latin-1 lines', () => {
    const bytes = Buffer.concat([Buffer.from('# café\n', 'latin1'), Buffer.from('a=é')])
    assert.equal(decodeConfigText(bytes), '# café\na=é')
  })

  it('keep their bytes through an edit that changes nothing', () => {
    const encoded = fc
      .tuple(fc.constantFrom(...Object.values(encoders)), fc.string({ unit: 'binary' }))
      .map(([encode, text]) => encode(`#${text}`))
    fc.assert(
      fc.property(encoded, (bytes) => {
        assert.deepEqual(
          editConfigBytes(bytes, (text) => text),
          bytes,
        )
      }),
      { seed: 1 },
    )
  })
})
