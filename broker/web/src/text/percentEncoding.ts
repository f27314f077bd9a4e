// Percent-encoding that keeps bytes which are not UTF-8. With escape_bytes=true, the API sends each
// such byte as the lone surrogate U+DC00 plus the byte.

export const percentEncode = (name: string | number) =>
  String(name).replace(/(\p{Cs})|\P{Cs}+/gu, (text, surrogate) =>
    surrogate ? `%${text.charCodeAt(0).toString(16).slice(2)}` : encodeURIComponent(text),
  );

// The first byte of a character says how many follow.
const character = /%[cd]\w%[89ab]\w|%e\w(%[89ab]\w){2}|%f\w(%[89ab]\w){3}|%\w\w/gi;

export const percentDecode = (text: string) =>
  text.replace(character, (bytes) => {
    try {
      return decodeURIComponent(bytes);
    } catch {
      return bytes.replace(/%([\da-f]{2})/gi, (_, hex) =>
        String.fromCharCode(Number(`0xdc${hex}`)),
      );
    }
  });
