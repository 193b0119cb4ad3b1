import type { Field } from '../../protobuf/protobuf.ts';

/** Names in etcd's .proto files that are not ours in snake case; those with a dot in this message alone. */
const IRREGULAR: Readonly<Record<string, string>> = {
  id: 'ID',
  ttl: 'TTL',
  grantedTtl: 'grantedTTL',
  peerUrls: 'peerURLs',
  clientUrls: 'clientURLs',
  targetId: 'targetID',
  'AlarmRequest.memberId': 'memberID',
  'AlarmMember.memberId': 'memberID',
};
/** Names that are in camel case there too. */
const CAMEL = new Set([
  'authRevision',
  'dbSize',
  'dbSizeInUse',
  'dbSizeQuota',
  'downgradeInfo',
  'hashedPassword',
  'isLearner',
  'permType',
  'raftAppliedIndex',
  'raftIndex',
  'StatusResponse.raftTerm',
  'storageVersion',
  'targetVersion',
]);

/** Words for the numbers of enums, by field; those with a dot in this message alone. */
const ENUMS: Readonly<Record<string, readonly string[]>> = {
  result: ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'],
  target: ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'],
  sortOrder: ['NONE', 'ASCEND', 'DESCEND'],
  sortTarget: ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'],
  type: ['PUT', 'DELETE'],
  filters: ['NOPUT', 'NODELETE'],
  alarm: ['NONE', 'NOSPACE', 'CORRUPT'],
  permType: ['READ', 'WRITE', 'READWRITE'],
  'AlarmRequest.action': ['GET', 'ACTIVATE', 'DEACTIVATE'],
  'DowngradeRequest.action': ['VALIDATE', 'ENABLE', 'CANCEL'],
};

/** A field's name in etcd's JSON. */
export function jsonName(message: string, name: string): string {
  const known = IRREGULAR[`${message}.${name}`] ?? IRREGULAR[name];
  if (known !== undefined) return known;
  if (CAMEL.has(name) || CAMEL.has(`${message}.${name}`)) return name;
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** The words of an enum; undefined where the field is a number. */
export function enumWords(message: string, name: string, { type }: Field): readonly string[] | undefined {
  return type === 'int32' ? (ENUMS[`${message}.${name}`] ?? ENUMS[name]) : undefined;
}
