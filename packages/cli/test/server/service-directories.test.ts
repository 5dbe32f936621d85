import assert from 'node:assert/strict'
import { readFileSync, symlinkSync } from 'node:fs'
import { it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import {
  checkServiceDirectories,
  currentService,
  type ServiceView,
} from '../../src/server/service-directories.ts'
import { scratchFolder } from '../scratch-folder.ts'

const root = scratchFolder()
const mountsOf = (unit: string) => `1 0 8:1 / / ro - ext4 /dev/sda1 rw
2 1 0:2 / /tmp rw - tmpfs tmpfs rw
3 2 0:2 /systemd-private-0123-${unit}.service-aBc/tmp /tmp rw - tmpfs tmpfs rw
4 3 0:2 /real /tmp/real\\040one rw - tmpfs tmpfs rw
`

function warningsFor(lines: string, view: Partial<ServiceView> = {}): string {
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text: `clientPort=0\n${lines}` } })
  const service = { mounts: '', isOwnService: true, removesIpc: false, ...view }
  return checkServiceDirectories(config, service)
    .map(({ message }) => message)
    .join('\n')
}

it('the shipped unit has no setting that hides or erases a directory', () => {
  const file = new URL('../../../../deploy/systemd/quorate.service', import.meta.url)
  const unit = readFileSync(file, 'utf8')
  assert.doesNotMatch(unit, /^(?:Private(?:Tmp|Devices)=|RemoveIPC=|DynamicUser=|ProtectHome=yes)/m)
  assert.match(unit, /^RuntimeDirectoryPreserve=yes$/m)
})

it("data in the service's private /tmp is refused, whatever the name of the unit", () => {
  for (const unit of ['quorate', 'quorate@2', 'check-7-zk', 'coordination'])
    for (const lines of ['dataDir=/tmp', 'dataDir=/srv/zk\ndataLogDir=/tmp/real'])
      assert.throws(() => warningsFor(lines, { mounts: mountsOf(unit) }), {
        code: 'CONFIG_CONTRADICTION',
        message: /PrivateTmp/,
      })
})

it('data beside the private /tmp, or mounted into it, is accepted', () => {
  const mounts = mountsOf('quorate')
  for (const path of ['/srv/zk', '/tmpdata', '/var/tmp/zk', '/tmp/real one/data'])
    assert.doesNotMatch(warningsFor(`dataDir=${path}`, { mounts }), /PrivateTmp/)
})

it('a server that another service has started in its private /tmp only gets a warning', () => {
  const view = { mounts: mountsOf('quorate'), isOwnService: false }
  assert.match(warningsFor('dataDir=/tmp/test', view), /PrivateTmp/)
  assert.equal(warningsFor('dataDir=/tmp/test', { isOwnService: false }), '')
})

function isOwn(variables: object): boolean {
  return currentService({ INVOCATION_ID: '1', ...variables })!.isOwnService
}

it('a server is the service if it is the main process or runs under the shipped unit', () => {
  assert.ok(isOwn({ SYSTEMD_EXEC_PID: String(process.pid) }))
  assert.ok(isOwn({ QUORATE_UNIT_DIRECTORY: '/run/zk' }))
  assert.ok(!isOwn({ SYSTEMD_EXEC_PID: String(process.ppid) }))
  assert.equal(currentService({}), undefined)
})

it('data in /dev/shm is refused only with RemoveIPC, also behind a link', () => {
  symlinkSync('/dev/shm', `${root}/link`)
  for (const path of ['/dev/shm/zk', `${root}/link/zk`]) {
    assert.throws(() => warningsFor(`dataDir=${path}`, { removesIpc: true }), /RemoveIPC/)
    assert.match(warningsFor(`dataDir=${path}`), /is in \/dev\/shm, which a reboot/)
  }
  assert.equal(warningsFor('dataDir=/srv/zk', { removesIpc: true }), '')
})

it('a backup directory that would be erased gets a warning', () => {
  const view = { mounts: mountsOf('zk'), removesIpc: true }
  const backupTo = (path: string) =>
    warningsFor(`dataDir=/srv/zk\nquorate.backup.dir=${path}`, view)
  assert.match(backupTo('/tmp/backups'), /^quorate.backup.dir=.*PrivateTmp/)
  assert.match(backupTo('/dev/shm/backups'), /RemoveIPC/)
  assert.match(backupTo('/var/tmp/backups'), /a reboot/)
  for (const path of ['/var/backups/quorate', 's3://bucket/a']) assert.equal(backupTo(path), '')
})
