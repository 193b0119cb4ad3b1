/** Where a partition begins in an image. */
interface Partition {
  readonly offset: number;
  readonly bytes: number;
}

const SECTOR = 512;
const TABLE = 446;
const ENTRY = 16;
/** FAT16 and FAT32 under the numbers that Raspberry Pi OS and Debian's images give them, and an EFI system partition. */
const FAT = new Set([0x06, 0x0b, 0x0c, 0x0e, 0xef]);

/**
 * The FAT partition that the firmware boots from, by the image's first sector (MBR).
 * @param imageBytes length of the image @throws Error when it is no image of a card, or only the first part of one
 */
export function bootPartition(firstSector: Buffer, imageBytes: number): Partition {
  if (firstSector.length < SECTOR || firstSector.readUInt16LE(SECTOR - 2) !== 0xaa55)
    throw new Error('it is no image of a card: it has no partition table');
  const partitions = [0, 1, 2, 3].map((index) => {
    const at = TABLE + index * ENTRY;
    const [start, count] = [firstSector.readUInt32LE(at + 8), firstSector.readUInt32LE(at + 12)];
    return { type: firstSector[at + 4] ?? 0, offset: start * SECTOR, bytes: count * SECTOR };
  });
  const endBytes = Math.max(...partitions.map(({ offset, bytes }) => offset + bytes));
  if (endBytes > imageBytes)
    throw new Error(
      `it is cut short: it has ${imageBytes} bytes, and its partitions end at ${endBytes}. Fetch it again`,
    );
  const boot = partitions.find(({ type, bytes }) => FAT.has(type) && bytes > 0);
  if (boot === undefined) throw new Error('it has no FAT partition to boot from');
  return { offset: boot.offset, bytes: boot.bytes };
}
