/** Changes that the offline tools make to the zoo.cfg of a stopped server. */
import { rethrow } from '@quorate/log/disk/steps'
import { editConfigBytes } from '@quorate/config/sources/config-text'
import { setZooCfgKey, zooCfgValue } from '@quorate/config/sources/zoo-cfg-edit'
import { blockingConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import type { Launcher } from '../servers/stopped-servers.ts'

/** Writes the file only if the edit changes it, so a read-only file that is already correct is accepted. */
export function editConfigFile(
  path: string,
  edit: (text: string) => string,
  launcher?: Launcher,
): void {
  const bytes = blockingConfigurationDisk.read(path)
  if (bytes === undefined) throw new Error(`${path} no longer exists`)
  const edited = editConfigBytes(bytes, (text) => launcher?.edit(text, edit) ?? edit(text))
  if (Buffer.compare(edited, bytes) !== 0) blockingConfigurationDisk.replace(path, edited, rethrow)
}

const defaultByKey = { 'quorate.consensus': 'zab', 'quorate.storage': 'memory' } as const

/** Sets a key, or removes it to select its default. */
export function withSetting(text: string, name: keyof typeof defaultByKey, value: string): string {
  if ((zooCfgValue(text, name) ?? defaultByKey[name]) === value) return text
  return setZooCfgKey(text, { name, value: value === defaultByKey[name] ? undefined : value })
}

/** Updates `quorate.clusterId` if the file sets it. Undefined removes it. */
export function withClusterId(text: string, clusterId: string | undefined): string {
  const name = 'quorate.clusterId'
  if (zooCfgValue(text, name) === undefined) return text
  return setZooCfgKey(text, { name, value: clusterId })
}
