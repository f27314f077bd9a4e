// JSON.parse rounds integers above 2^53, such as 64-bit IDs and times in nanoseconds.

const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

/** Calculations use the rounded value, but JSON.stringify writes the original digits. */
class LargeInteger extends Number {
  constructor(private readonly digits: string) {
    super(digits);
  }

  toJSON() {
    return rawJSON?.(this.digits);
  }
}

function keepDigits(_key: string, value: unknown, context?: { source?: string }) {
  const source = context?.source ?? "";
  return !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? new LargeInteger(source) : value;
}

/** Keeps large integers exact, if the browser has JSON.rawJSON. */
export const parseJson = (text: string) =>
  JSON.parse(text, rawJSON && /(?<![.\d])\d{16}/.test(text) ? keepDigits : undefined);
