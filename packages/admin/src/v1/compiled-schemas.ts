/** Checks requests and replies against the schemas of their routes. A schema is compiled on its first use, which keeps the load short. */
import { validatorCompiler } from 'fastify-type-provider-zod'
import * as z from 'zod'
import type { AdminApp } from '../admin-context.ts'

export function registerSchemaCompilers(app: AdminApp): void {
  app.setValidatorCompiler<z.ZodType>((route) => {
    let validate: ReturnType<typeof validatorCompiler> | undefined
    return (data) => {
      validate ??= validatorCompiler({ ...route, schema: z.compile(route.schema) })
      return validate(data)
    }
  })
  // The provider's own serializer encodes the reply, which traverses it twice and cannot be compiled.
  app.setSerializerCompiler<z.ZodType>(({ schema }) => {
    let compiled: z.ZodType | undefined
    return (data) => JSON.stringify((compiled ??= z.compile(schema)).parse(data))
  })
}
