/**
 * Works around a defect of `npm install -g <git URL>`. To prepare the clone, npm runs `npm install` in it, and that command inherits
 * `-g`. It installs no build tools, and it replaces the destination of the outer install with a link to the temporary clone, while the
 * outer install is unpacking dependencies there. Without a repair, the result is a dangling link.
 */
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { isGlobalInstall, npm } from './npm.js'

/** @returns the destination, which is a directory again, or undefined if npm has not replaced it with a link to this clone */
export function restoreDestination({ name }) {
  // npm sets this variable only for a git dependency. `npm link` and `npm install -g .` create the link on purpose.
  if (!isGlobalInstall || process.env['_PACOTE_NO_PREPARE_'] === undefined) return undefined
  const destination = join(globalRoot(), name)
  const isLink = lstatSync(destination, { throwIfNoEntry: false })?.isSymbolicLink()
  if (!isLink || realpathSync(destination) !== realpathSync('.')) return undefined
  unlinkSync(destination)
  // npm keeps what it replaced under a hidden name until it has finished.
  const replaced = readdirSync(dirname(destination)).find((entry) => entry.startsWith(`.${name}-`))
  if (replaced !== undefined) renameSync(join(dirname(destination), replaced), destination)
  else mkdirSync(destination, { recursive: true })
  return destination
}

/** Installs the dependencies again, because the outer install has lost whatever it unpacked while the link existed. */
export function reinstallDependencies(destination, { dependencies, optionalDependencies }) {
  install(destination, { dependencies })
  // The outer install ends by deleting any optional dependency that it failed to unpack. Only the launcher needs these.
  install(join(destination, 'packages', 'cli'), { optionalDependencies })
}

function install(directory, manifest) {
  rmSync(join(directory, 'node_modules'), { recursive: true, force: true, maxRetries: 5 })
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest))
  npm(['install', '--ignore-scripts', '--no-package-lock', '--no-audit', '--no-fund'], directory)
  rmSync(join(directory, 'package.json'))
}

function globalRoot() {
  const prefix = process.env.npm_config_global_prefix
  return process.platform === 'win32'
    ? join(prefix, 'node_modules')
    : join(prefix, 'lib', 'node_modules')
}
