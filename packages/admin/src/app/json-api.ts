/** The JSON API, at a path that is the same in the sources, in the compiled package and in the bundle. */
export { registerV1 } from '../v1/routes.ts'
