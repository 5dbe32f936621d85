/** Bodies of replies. */
import {
  getChildrenResponse,
  getDataResponse,
  pathRecord,
  statResponse,
} from '@quorate/protocol/client/client-records'
import type { Stat } from '@quorate/protocol/client/stat'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'

export const someStat: Stat = {
  czxid: 1,
  mzxid: 2,
  ctime: 3,
  mtime: 4,
  version: 5,
  cversion: 6,
  aversion: 7,
  ephemeralOwner: 0n,
  dataLength: 1,
  numChildren: 0,
  pzxid: 8,
}

export function dataBody(value: string | null): Uint8Array {
  return encode(getDataResponse, {
    data: value === null ? null : utf8Encode(value),
    stat: someStat,
  })
}

export const statBody: Uint8Array = encode(statResponse, { stat: someStat })

export function pathBody(path: string): Uint8Array {
  return encode(pathRecord, { path })
}

export function childrenBody(...children: readonly string[]): Uint8Array {
  return encode(getChildrenResponse, { children })
}
