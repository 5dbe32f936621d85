/** Decides whether a run of the release workflow may continue. A manual run is a dry run, so it accepts any version and branch. */
import { fail } from '../packaging/build-tools.ts'
import { isDevelopment, variable, version } from './release-settings.ts'

export function checkVersion(): void {
  if (variable('GITHUB_EVENT_NAME') === 'workflow_dispatch') return
  if (isDevelopment)
    fail(
      'DIST_VERSION_REFUSED',
      `${version} is a development version, which only a dry run accepts. To release it, run: npm run set-version -- ${version.replace('-dev', '')}`,
    )
  const tag = variable('GITHUB_REF_NAME')
  if (tag !== `v${version}`)
    fail('DIST_VERSION_REFUSED', `The tag is ${tag}, but package.json has the version ${version}.`)
}
