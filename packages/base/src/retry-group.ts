/** The consumer group in which the workers of a share group read its retry topics. */
export function retryGroup(group: string): string {
  return `${group}.retry`
}
