import type { ServerConfig } from '../config/server-config.ts'
import { absolutePath } from './absolute-path.ts'

/** The configuration with its relative paths fixed to the current working directory, which the host program may change later. */
export function anchoredConfig(config: ServerConfig): ServerConfig {
  const { dataDir, dataLogDir, ensemble } = config
  return {
    ...config,
    dataDir: absolutePath(dataDir),
    dataLogDir: absolutePath(dataLogDir),
    ensemble: ensemble && {
      ...ensemble,
      membershipFiles: { ...workingDirectory(), ...ensemble.membershipFiles },
    },
  }
}

function workingDirectory(): { readonly workingDirectory?: string } {
  try {
    return { workingDirectory: process.cwd() }
  } catch {
    // The directory was removed. A configuration with absolute paths does not need it.
    return {}
  }
}
