/** Changes that the offline tools make to the zoo.cfg of a stopped server. */
import { rethrow } from '@quorate/log'
import { type ConfigurationDisk, editConfigBytes, setZooCfgKey, zooCfgValue } from '@quorate/server'

/** Writes the file only if the edit changes it, so a read-only file that is already correct is accepted. */
export function editConfigFile(
  disk: ConfigurationDisk,
  path: string,
  edit: (text: string) => string,
): void {
  const bytes = disk.read(path)
  if (bytes === undefined) throw new Error(`${path} no longer exists`)
  const edited = editConfigBytes(bytes, edit)
  if (Buffer.compare(edited, bytes) !== 0) disk.replace(path, edited, rethrow)
}

/** Updates `quorate.clusterId` if the file sets it. Undefined removes it. */
export function withClusterId(text: string, clusterId: string | undefined): string {
  const name = 'quorate.clusterId'
  if (zooCfgValue(text, name) === undefined) return text
  return setZooCfgKey(text, { name, value: clusterId })
}
