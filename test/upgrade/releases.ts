/** Every release, oldest first. The tests of the surface and of upgrades cover each of them. */
export const releases = [
  { version: '0.1.0', commit: 'd37ee63' },
  { version: '0.2.0', commit: 'cfd8826' },
  { version: '0.3.0', commit: '304f33d8' },
  { version: '0.4.0', commit: '85b453b2' },
  { version: '0.5.0', commit: '318a9b3f' },
  { version: '0.6.0', commit: 'af1f31ab' },
] as const
