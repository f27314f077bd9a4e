#include "broker/selector/expression.h"

#include <fmt/format.h>

#include <utility>

#include "broker/selector/clause.h"
#include "broker/selector/parser.h"
#include "broker/selector/property_filter.h"

namespace warren::selector {

namespace {

std::unexpected<Error> filter_too_long() {
  return fail(ReplyCode::precondition_failed, fmt::format("longer than {} bytes", text_limit));
}

Result<void> compile_clause(const Clause& clause, Program& program) {
  switch (clause.kind) {
    case Clause::Kind::sql:
      return parse(clause.source, Dialect::amqp10, program);
    case Clause::Kind::jms_selector:
      return parse(clause.source, Dialect::jms, program);
    case Clause::Kind::properties:
    case Clause::Kind::application_properties:
      return compile_property_filter(clause, program);
  }
  return fail(ReplyCode::precondition_failed, "unknown kind of filter");
}

}  // namespace

Expression::Expression(std::shared_ptr<const Program> program) : program_(std::move(program)) {
  for (const LikePattern& pattern : program_->patterns)
    weight_ += pattern.words();
}

Result<Expression> Expression::parse(std::string_view text) {
  if (text.empty()) return Expression();
  if (text.size() > text_limit) return filter_too_long();
  auto program = std::make_shared<Program>();
  if (auto parsed = selector::parse(text, Dialect::amqp091, *program); !parsed)
    return std::unexpected(std::move(parsed.error()));
  return Expression(std::move(program));
}

Result<Expression> Expression::load(std::string_view filter) {
  if (!has_clauses(filter)) return parse(filter);
  const auto clauses = decode_clauses(filter);
  if (!clauses) return std::unexpected(clauses.error());
  auto program = std::make_shared<Program>();
  program->emit_constant(true);
  std::size_t bytes = 0;
  for (const Clause& clause : *clauses) {
    bytes += clause.source.size();
    if (bytes > text_limit) return filter_too_long();
    if (auto compiled = compile_clause(clause, *program); !compiled)
      return std::unexpected(std::move(compiled.error()));
    program->emit(Operation::both);
  }
  return Expression(std::move(program));
}

bool Expression::matches(const Candidate& message) const {
  return program_ == nullptr || program_->is_true(message);
}

}  // namespace warren::selector
