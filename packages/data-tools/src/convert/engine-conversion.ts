/** Changes the consensus engine of the stopped servers that a command line names. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { editConfigFile, withClusterId, withSetting } from '../commit/config-edit.ts'
import { toolDisk, withDiskProgress } from '../files/tool-disk.ts'
import type { Reporter } from '../reporting.ts'
import {
  electionPortsOf,
  type FoundServers,
  pairsOf,
  type ServerList,
  withStoppedServers,
} from '../servers/stopped-servers.ts'
import { configOf, flagsOf, readMembership } from '../servers/stored-config.ts'
import type { ConversionRequest } from './conversion-plan.ts'
import { abortConversion, Conversion, type EngineSettings } from './conversion.ts'
import { contradiction, ConvertError, refusal } from './convert-error.ts'
import type { ConfiguredServer } from './local-server.ts'

const engineKey = 'quorate.consensus'

/**
 * @param planned is called before anything is changed
 * @throws ConvertError, or the error of a disk
 */
export function convertEngine(
  open: () => ServerList,
  request: ConversionRequest & { readonly isDryRun: boolean },
  { startProgress }: Reporter,
  planned: (conversion: Conversion) => void,
): Promise<Conversion> {
  const read = (names: readonly string[]) => readServers(names, request.to)
  const search = { open, read, locks: !request.isDryRun, refuse: refusal }
  return withStoppedServers(search, async (found) => {
    const plan = (): Conversion => new Conversion(toolDisk, found.servers, request)
    const conversion = await withDiskProgress(startProgress('Reading the histories'), plan)
    planned(conversion)
    const run = (): void => conversion.run((settings) => configure(found, settings))
    if (!request.isDryRun) await withDiskProgress(startProgress('Converting'), run)
    return conversion
  })
}

/** @returns the ids of the servers that were frozen */
export function abortEngineConversion(open: () => ServerList): Promise<readonly number[]> {
  const search = { open, read: readForAbort, locks: true, refuse: refusal }
  return withStoppedServers(search, ({ servers }) => abortConversion(toolDisk, servers))
}

/** Zab supports every setting, so no configuration prevents an abort. Nor does an open port. */
function readForAbort(names: readonly string[]): readonly ConfiguredServer[] {
  return readServers(names, 'zab').map((server) => ({ ...server, ports: undefined }))
}

/** @param to the engine that the configurations must be valid for */
function readServers(names: readonly string[], to: ConsensusName): readonly ConfiguredServer[] {
  const servers = names.map((name) => {
    const { ensemble, ...config } = configOf(name, flagsOf({ [engineKey]: to }, '--to'))
    if (ensemble === undefined)
      throw new ConvertError(
        'CONVERT_UNSUPPORTED',
        `${name} describes a standalone server, which has no consensus engine. To make it an ensemble of one, add its server line and standaloneEnabled=false.`,
      )
    const { serverId, membershipFiles, zab } = ensemble
    const stored = readMembership(membershipFiles, zab.reconfigEnabled)
    return { ...config, ...stored, name, serverId, ports: electionPortsOf(stored) }
  })
  for (const [a, b] of pairsOf(servers))
    if (a.serverId === b.serverId)
      throw contradiction(
        `${a.name} and ${b.name} are both server ${a.serverId}. List each member once.`,
      )
  return servers
}

function configure(
  { servers, launcher }: FoundServers<ConfiguredServer>,
  { consensus, clusterId }: EngineSettings,
): void {
  const edit = (text: string) => withClusterId(withSetting(text, engineKey, consensus), clusterId)
  for (const path of servers.flatMap(({ configFile }) => configFile ?? [])) {
    try {
      editConfigFile(path, edit, launcher)
    } catch (cause) {
      throw new ConvertError(
        'CONVERT_WRITE_FAILED',
        `Cannot update ${path}: ${(cause as Error).message}. Make it writable, or set ${engineKey}=${consensus} and remove any quorate.clusterId yourself. Then run the same command again.`,
        { cause },
      )
    }
  }
  launcher?.remember({ consensus })
}
