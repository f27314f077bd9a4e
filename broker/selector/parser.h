// parse: from the text of an expression to its program. Pure: any thread.
//   condition = and { OR and }          and = not { AND not }          not = { NOT } predicate
//   predicate = sum [ comparison sum | IS [NOT] NULL | [NOT] BETWEEN sum AND sum
//                   | [NOT] IN (sum {, sum}) | [NOT] LIKE 'pattern' [ESCAPE 'character'] ]
//   sum = product { + - product }       product = factor { * / % factor }
//   factor = { + - } ( number | 'string' | TRUE | FALSE | header | properties.name | (condition) )
// The dialects differ in their constants and field names, and that of AMQP 1.0 has UTC().
#pragma once

#include <string_view>

#include "broker/base/result.h"
#include "broker/selector/program.h"
#include "broker/selector/tokens.h"

namespace warren::selector {

// Appends steps that leave one value on the stack.
// REQUIRES: within text_limit. Errors: 406 that says where, and what.
Result<void> parse(std::string_view text, Dialect dialect, Program& program);

}  // namespace warren::selector
