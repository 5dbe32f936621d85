import { OpCode } from '@quorate/protocol'
import { isKeeperWrite } from '@quorate/tree/internal'

/** Whether this type of client request goes through the engine, so that later requests of its connection wait for it. */
export function isWrite(type: number): boolean {
  switch (type) {
    case OpCode.setData:
    case OpCode.create:
    case OpCode.delete:
    case OpCode.create2:
    case OpCode.multi:
    case OpCode.setACL:
    case OpCode.createContainer:
    case OpCode.createTTL:
    case OpCode.sync:
    case OpCode.closeSession:
    case OpCode.reconfig:
      return true
    default:
      return isKeeperWrite(type)
  }
}

/** Whether this type of write was added in ZooKeeper 3.5. */
export function isWriteSince35(type: number): boolean {
  return (
    type === OpCode.create2 ||
    type === OpCode.createContainer ||
    type === OpCode.createTTL ||
    type === OpCode.reconfig
  )
}

/** Whether this type of write has its own handler on the server that orders writes, instead of being prepared directly from its record. */
export function isServerWrite(type: number): boolean {
  return type === OpCode.sync || type === OpCode.closeSession || type === OpCode.reconfig
}
