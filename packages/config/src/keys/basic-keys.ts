/** The keys nearly every zoo.cfg has: addresses, directories, time, membership. */
import {
  choice,
  type ConfigKey,
  integer,
  keysOf,
  milliseconds,
  onOff,
  optionalInteger,
  port,
  text,
} from './config-key.ts'

const directory = text('a directory')
const bindAddress = text('an IP address or a host name of this machine')

export const basicKeys: readonly ConfigKey[] = keysOf(
  'basic',
  [
    {
      name: 'clientPort',
      kind: port,
      doc: 'Port for client connections. 0 selects a free port, which is logged.',
    },
    {
      name: 'clientPortAddress',
      kind: bindAddress,
      doc: 'Address that the client port binds to. Default: all addresses.',
    },
    {
      name: 'secureClientPort',
      kind: port,
      doc: 'Port for client connections over TLS. With it, `clientPort` is optional.',
    },
    {
      name: 'secureClientPortAddress',
      kind: bindAddress,
      doc: 'Address that the TLS port binds to. Default: all addresses.',
    },
    {
      name: 'dataDir',
      kind: directory,
      doc: 'Directory for snapshots and `myid`, and for transaction logs unless `dataLogDir` is set. Data files are in its `version-2` subdirectory.',
    },
    {
      name: 'dataLogDir',
      kind: directory,
      doc: 'Directory for transaction logs, preferably on a dedicated device. Default: `dataDir`.',
    },
    {
      name: 'tickTime',
      kind: milliseconds(1),
      default: '3000',
      doc: 'Length of one tick, the unit of session expiry and of `initLimit` and `syncLimit`.',
    },
    {
      name: 'minSessionTimeout',
      kind: milliseconds(-1),
      default: '-1',
      doc: 'Minimum session timeout that the server grants. -1 means 2 ticks.',
    },
    {
      name: 'maxSessionTimeout',
      kind: milliseconds(-1),
      default: '-1',
      doc: 'Maximum session timeout that the server grants. -1 means 20 ticks.',
    },
    {
      name: 'maxClientCnxns',
      isReloadable: true,
      kind: optionalInteger(),
      default: '60',
      doc: 'Maximum number of concurrent connections from one IP address. 0 or -1 means no limit.',
    },
    {
      name: 'maxCnxns',
      isReloadable: true,
      kind: optionalInteger(),
      default: '0',
      property: 'zookeeper.maxCnxns',
      doc: 'Maximum number of concurrent client connections. 0 or -1 means no limit.',
    },
    {
      name: 'clientPortListenBacklog',
      kind: optionalInteger(),
      default: '-1',
      doc: "Length of the kernel's queue of connections waiting to be accepted. -1 means 50.",
    },
    {
      name: 'server.*',
      kind: text(
        'host:peerPort:electionPort[:participant|observer][;[clientAddress:]clientPort], with multiple addresses separated by "|"',
      ),
      doc: 'An ensemble member. With only one participant, the server runs standalone unless `standaloneEnabled` is false.',
    },
    {
      name: 'group.*',
      kind: text('server ids separated by ":"'),
      doc: 'A group in a hierarchical quorum. A quorum needs more than half of the weight in more than half of the groups.',
      isOfEnsembles: true,
    },
    {
      name: 'weight.*',
      kind: integer(0),
      doc: 'Voting weight of a server within its group. Default: 1.',
      isOfEnsembles: true,
    },
    {
      name: 'dynamicConfigFile',
      kind: text('a file'),
      doc: 'File that holds the `server`, `group` and `weight` lines. A hexadecimal suffix after the last dot of its name is the configuration version.',
    },
    {
      name: 'standaloneEnabled',
      kind: onOff,
      default: 'true',
      doc: 'Whether a single server line means a standalone server. If false, the server forms an ensemble of one that others can join.',
    },
    {
      name: 'peerType',
      kind: choice('participant', 'observer'),
      default: 'participant',
      doc: 'Role of this server. The role in its server line takes precedence.',
      isOfEnsembles: true,
    },
    {
      name: 'initLimit',
      kind: integer(1, 2_147_483_647, 'ticks'),
      doc: 'Time allowed for a follower to connect to the leader and synchronise. Required.',
      isOfEnsembles: true,
    },
    {
      name: 'syncLimit',
      kind: integer(1, 2_147_483_647, 'ticks'),
      doc: 'Time without a response after which the leader and a follower disconnect. Required.',
      isOfEnsembles: true,
    },
    {
      name: 'connectToLearnerMasterLimit',
      kind: integer(0, 2_147_483_647, 'ticks'),
      doc: 'Time allowed for a learner to connect to the leader.',
      isOfEnsembles: true,
      unneeded: 'learners keep trying for initLimit ticks',
    },
    {
      name: 'electionAlg',
      kind: choice('3'),
      default: '3',
      doc: 'Election algorithm. Only 3 (fast leader election) exists.',
      isOfEnsembles: true,
    },
    {
      name: 'localSessionsEnabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether new sessions are local, that is, known only to the server that the client is connected to.',
      isOfEnsembles: true,
    },
    {
      name: 'localSessionsUpgradingEnabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether a local session becomes global when it creates an ephemeral node.',
      isOfEnsembles: true,
    },
    {
      name: 'reconfigEnabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether `reconfig` requests are allowed. After each change the server writes `zoo.cfg.dynamic.<version>` and rewrites `zoo.cfg` to point to it.',
    },
    {
      name: 'leaderServes',
      kind: onOff,
      default: 'yes',
      property: 'zookeeper.leaderServes',
      doc: 'Whether the leader accepts client connections. Write `no` to disable; Apache ZooKeeper ignores `false`.',
      isOfEnsembles: true,
    },
    {
      name: 'readonlymode.enabled',
      kind: onOff,
      default: 'false',
      property: 'readonlymode.enabled',
      doc: 'Whether a member that has lost its quorum keeps serving reads to read-only clients. Also enables the `isro` command.',
    },
    {
      name: 'oraclePath',
      kind: text('a file'),
      doc: 'File that breaks ties in a two-server ensemble.',
      isOfEnsembles: true,
      inert: 'Quorate has no quorum oracle, so a two-server ensemble needs both servers',
    },
  ],
  // Apache ZooKeeper reads most of these from zoo.cfg only.
  { property: 'none' },
)
