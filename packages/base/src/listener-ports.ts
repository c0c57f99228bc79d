/**
 * Gives each node of a cluster on one machine its own port, from one setting shared by all of them. Port 0 and port
 * ranges find a free port by themselves and stay unchanged. So does an invalid listener, which the node then reports.
 *
 * @param listeners `HOST:PORT,…`
 * @param place 0 for the node that gets PORT, 1 for the node that gets the next port, and so on
 * @param taken ports to skip when counting
 */
export function listenersAtPlace(listeners: string, place: number, taken: ReadonlySet<number>): string {
  return listeners.replaceAll(/(?<=:)[1-9]\d*(?=\s*(?:,|$))/g, (first) => {
    let port = Number(first)
    for (let step = 0; step < place; step++) {
      do port++
      while (taken.has(port))
    }
    return String(port)
  })
}
