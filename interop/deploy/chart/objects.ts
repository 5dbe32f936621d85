/** The fields of Kubernetes objects that the tests read. */
export interface KubernetesObject {
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly generation: number
    readonly labels: Readonly<Record<string, string>>
    readonly deletionTimestamp?: string
    readonly ownerReferences?: readonly { readonly uid: string }[]
  }
  /** Of a ConfigMap or a Secret. */
  readonly data?: Readonly<Record<string, string>>
}

export interface StatefulSet extends KubernetesObject {
  readonly spec: { readonly replicas: number; readonly template: Pod }
  readonly status: { readonly observedGeneration: number; readonly updatedReplicas?: number }
}

export interface Service extends KubernetesObject {
  readonly spec: { readonly clusterIP: string }
}

export interface EndpointSlice extends KubernetesObject {
  readonly ports: readonly { readonly port: number }[]
  readonly endpoints: readonly { addresses: [string]; conditions: { ready: boolean } }[] | null
}

export interface Claim extends KubernetesObject {
  readonly spec: { accessModes: string[]; resources: { requests: { storage: string } } }
}

export interface Pod extends KubernetesObject {
  readonly spec: {
    readonly nodeName?: string
    readonly subdomain: string
    readonly serviceAccountName: string
    readonly securityContext: Readonly<Record<string, string | number>>
    readonly terminationGracePeriodSeconds: number
    readonly containers: readonly [Container]
    readonly volumes: readonly Volume[]
  }
}

export interface Container {
  readonly image: string
  readonly securityContext: Readonly<Record<string, string | number>>
  readonly command: readonly string[]
  readonly args?: readonly string[]
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } }
  }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly volumeMounts: readonly {
    name: string
    mountPath: string
    subPath?: string
    readOnly?: true
  }[]
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: string[] } } }
  readonly startupProbe?: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
}

interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: string }
  readonly exec?: { readonly command: readonly string[] }
  readonly initialDelaySeconds?: number
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  readonly failureThreshold: number
}

export interface Volume {
  readonly name: string
  readonly projected?: { readonly defaultMode: number }
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly configMap?: { readonly name: string; readonly defaultMode: number }
  readonly secret?: {
    readonly secretName: string
    readonly defaultMode: number
    readonly items?: readonly { readonly key: string; readonly path: string }[]
  }
}

export function isStatefulSet(object: KubernetesObject): object is StatefulSet {
  return object.kind === 'StatefulSet'
}
