/**
 * Enables the read-only four-letter words for the servers of `quorate ensemble`, because status pages such as Solr's need them. They are
 * passed as an argument instead of being written to zoo.cfg, so that they also apply to a file that was edited or reconfigured.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const key = '4lw.commands.whitelist'
/** All words except `crst`, `srst` and `stmk`, which change the server's state. */
const readOnlyWords = 'conf,cons,dirs,dump,envi,gtmk,hash,isro,mntr,ruok,srvr,stat,wchc,wchp,wchs'
const settingFiles = ['zoo.cfg', 'java.env', 'zookeeper-env.sh']

/** @returns arguments for `quorate server`; none if the user has set a whitelist, which an argument would override */
export function statusWordArguments(
  directory: string,
  environment: NodeJS.ProcessEnv = process.env,
): readonly string[] {
  const isSet =
    Object.values(environment).some((value) => value?.includes(`-Dzookeeper.${key}`)) ||
    settingFiles.some((name) => setsWhitelist(join(directory, name)))
  return isSet ? [] : ['--set', `${key}=${readOnlyWords}`]
}

function setsWhitelist(file: string): boolean {
  if (!existsSync(file)) return false
  // Without its zero bytes, the ASCII text of a UTF-16 file can be searched too.
  const lines = readFileSync(file, 'latin1')
    .replaceAll('\0', '')
    .split(/[\r\n]/)
  return lines.some((line) => line.includes(key) && !/^\s*[#!]/.test(line))
}
