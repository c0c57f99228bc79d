/** Brokers report the registry's topic as an ordinary one, but one wrong click there would lose every schema. */
export function isInternalTopic(topic: { readonly name: string; readonly isInternal: boolean }): boolean {
  return topic.isInternal || topic.name === '_schemas'
}
