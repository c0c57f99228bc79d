/** Virtual time for brokers with a real disk. Turns follow the real event loop, and the wall clock is today's. */
import { VirtualTime } from '../../../partition/test/support/virtual-time.ts'

export class ManualTime extends VirtualTime {
  override wallNowMs = Date.now()

  override endOfTurn(callback: () => void): void {
    setImmediate(callback)
  }
}
