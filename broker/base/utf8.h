// Validates and repairs external text, because strings in JSON and Protocol Buffers must be UTF-8.
// Pure: any thread.
#pragma once

#include <string>
#include <string_view>

namespace warren {

bool is_utf8(std::string_view bytes);

// The longest prefix of at most `max_bytes` that does not split a character.
std::string_view utf8_prefix(std::string_view text, std::size_t max_bytes);

// Replaces each byte that is not valid UTF-8 with U+FFFD.
std::string as_utf8(std::string text);

// Replaces each such byte of a JSON text with the escape of U+DC00 plus the byte. No valid text has
// these lone surrogates, so a reader can restore the bytes (PEP 383).
std::string with_surrogate_escapes(std::string json);

}  // namespace warren
