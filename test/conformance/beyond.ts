/**
 * Upstream's tests beyond conformance are those whose names do not match this: the others are conformance tests, take long, run
 * alone, or need a cloud, a storage driver or a feature that is off. Run as a program, this prints it, for ginkgo's `-skip`.
 */
export const NOT_BEYOND = String.raw`\[(Conformance|Slow|Serial|Disruptive|Flaky|Alpha|Feature:[^\]]*|Driver:[^\]]*|sig-windows|sig-testing|sig-cloud-provider[^\]]*)\]`;

if (import.meta.main) process.stdout.write(NOT_BEYOND);
