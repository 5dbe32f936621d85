/** What only Quorate's other packages need. It is unsupported, and may change in any release. */
export { comesAfter } from './partition/subtree-order.ts'
export {
  type IpNetwork,
  networkContains,
  parseIpNetwork,
  parsePeerAddress,
} from './acl/ip-match.ts'
