/** `SIM_DISK_PLATFORM=windows` or `macos` gives that platform's rules to the simulated disks of this process. */
const platform = process.env['SIM_DISK_PLATFORM']

if (platform === 'windows' || platform === 'macos') {
  const { SimDisk } = await import('../../packages/sim/src/disk/sim-disk.ts')
  SimDisk.defaultPlatform = platform
} else if (platform) throw new Error(`SIM_DISK_PLATFORM must be windows or macos, not ${platform}`)
