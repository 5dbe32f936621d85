/**
 * Reads and changes a znode in which administrators keep a setting of the ensemble. It names identities and paths, so its ACL
 * permits nothing. Every change is a compare-and-set.
 */
import { isDeepStrictEqual } from 'node:util'
import { readAcl } from '@quorate/client'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { accessAcl, AccessError } from '@quorate/replica/access/access-rules'
import { LimitsError } from '@quorate/replica/admission/limits'
import { HttpError } from '../http-error.ts'
import type { UserClient } from './users/user-client.ts'

export interface StoredSetting<Value> {
  readonly path: string
  /** What a missing node means. */
  readonly empty: Value
  parse(text: string): Value
  format(value: Value): string
}

const asText = { codec: lenientText }

/** @throws HttpError 409 if the node is unreadable; ZooKeeperError */
export async function readSetting<Value>(
  zk: UserClient,
  setting: StoredSetting<Value>,
): Promise<Value> {
  try {
    return setting.parse(await zk.get(setting.path, asText))
  } catch (error) {
    if (hasCode(error, 'NoNode')) return setting.empty
    throw translated(error)
  }
}

/** Throws what {@link changeSetting} would, but writes nothing. @returns the present value */
export async function previewSetting<Value>(
  zk: UserClient,
  setting: StoredSetting<Value>,
  change: (value: Value) => Value,
): Promise<Value> {
  await zk.sync('/zookeeper')
  const value = await readSetting(zk, setting)
  try {
    setting.format(change(value))
    return value
  } catch (error) {
    throw translated(error)
  }
}

/**
 * Applies `change`, again after each concurrent write.
 * @throws HttpError 400 if the result is invalid, or 409 if the node is unreadable; what `change` throws; ZooKeeperError
 */
export async function changeSetting<Value>(
  zk: UserClient,
  setting: StoredSetting<Value>,
  change: (value: Value) => Value,
): Promise<void> {
  const { path, empty } = setting
  try {
    await zk.sync('/zookeeper')
    if ((await zk.exists(path)) === null) {
      // A change that is refused, or has no effect, creates nothing.
      if (setting.format(change(empty)) === setting.format(empty)) return
      await ensure(zk, path.slice(0, path.lastIndexOf('/')), '')
      await ensure(zk, path, setting.format(empty), accessAcl)
    }
    if (!isDeepStrictEqual((await zk.getAcl(path)).acl, accessAcl)) await zk.setAcl(path, accessAcl)
    await zk.update(path, (text) => setting.format(change(setting.parse(text))), asText)
  } catch (error) {
    throw translated(error)
  }
}

async function ensure(zk: UserClient, path: string, text: string, acl = readAcl): Promise<void> {
  await unless(zk.create(path, text, { ...asText, acl }), 'NodeExists')
}

function translated(cause: unknown): unknown {
  if (!(cause instanceof LimitsError || cause instanceof AccessError)) return cause
  const status = cause.code.endsWith('_INVALID') ? 400 : 409
  return new HttpError(status, cause.code, cause.message, { cause })
}
