/** Loads the application behind the admin port in short slices, so that the server keeps answering its peers and clients meanwhile. */
import { extname } from 'node:path'
import type { AdminContext } from '../admin-context.ts'
import type { LoadedApp } from './create-app.ts'
import { preload } from './preload.ts'

export async function loadApp(context: AdminContext): Promise<LoadedApp> {
  // The file has this name in the sources, in the compiled package and in the bundle.
  await preload([`./create-app${extname(import.meta.filename)}`])
  const { createApp } = await import('./create-app.ts')
  return await createApp(context)
}
