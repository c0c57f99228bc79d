import { cordonCommand } from './broker-cordon.ts'

export default cordonCommand('uncordon')
