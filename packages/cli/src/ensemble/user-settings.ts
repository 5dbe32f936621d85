/** Default settings for the servers of `quorate ensemble`. They are passed as arguments, and so must be left out if the user has set the key. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeText } from '@quorate/config/sources/text-encoding'

const settingFiles = ['zoo.cfg', 'java.env', 'zookeeper-env.sh']

/** @param key a key, or the prefix of several */
export function isSetByUser(
  key: string,
  directory: string,
  environment: NodeJS.ProcessEnv = process.env,
): boolean {
  const property = key.startsWith('quorate.') ? key : `zookeeper.${key}`
  return (
    Object.values(environment).some((value) => value?.includes(`-D${property}`)) ||
    settingFiles.some((name) => mentions(join(directory, name), key))
  )
}

function mentions(file: string, key: string): boolean {
  if (!existsSync(file)) return false
  const lines = decodeText(readFileSync(file)).split(/[\r\n]/)
  return lines.some((line) => line.includes(key) && !/^\s*[#!]/.test(line))
}

/** All words except `crst`, `srst` and `stmk`, which change the server's state. */
const readOnlyWords =
  'auto,conf,cons,dirs,dump,envi,gtmk,hash,isro,mntr,ruok,srvr,stat,wchc,wchp,wchs'

/** They are passed as arguments instead of being written to zoo.cfg, so that they also apply to a file that was edited or reconfigured. */
const developmentSettings = {
  // Status pages such as Solr's need these words.
  '4lw.commands.whitelist': readOnlyWords,
  'quorate.history.allowAnonymous': 'true',
}

/** @returns arguments for `quorate server`, without the keys that the user has set, which an argument would override */
export function developmentArguments(
  directory: string,
  environment: NodeJS.ProcessEnv = process.env,
): readonly string[] {
  return Object.entries(developmentSettings)
    .filter(([key]) => !isSetByUser(key, directory, environment))
    .flatMap(([key, value]) => ['--set', `${key}=${value}`])
}
