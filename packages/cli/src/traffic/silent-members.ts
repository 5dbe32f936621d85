/** Such as "Server 2 did not answer", or undefined if all members did. */
export function silentMembers(serverIds: readonly number[]): string | undefined {
  if (serverIds.length === 0) return undefined
  return `${serverIds.length === 1 ? 'Server' : 'Servers'} ${serverIds.join(', ')} did not answer`
}
