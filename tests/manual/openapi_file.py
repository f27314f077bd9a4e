"""Joins the server's routes with their descriptions, into the OpenAPI file and the page of routes.

broker/protocols/http/openapi/README.md explains the notation of the descriptions.
"""

import dataclasses
import json
import re
import statistics
from collections.abc import Collection
from typing import Any

import access_table
import yaml
from access_table import MONITORS, NOBODY, POLICYMAKERS, TAGS, Rule
from api_contract import OPENAPI_FILE

Route = tuple[str, str]  # the method, and the pattern below /api/
Json = dict[str, Any]

JSON_TYPE = "application/json"
SIMPLE_TYPES = ("string", "integer", "number", "boolean", "object", "array")
ROUTE_KEYS = {"summary", "description", "path", "query", "body", "example", "returns", "lists",
              "responses"}
CALLERS = {
    Rule(TAGS, TAGS): "Any user",
    Rule(MONITORS, MONITORS): "Monitors",
    Rule(POLICYMAKERS, POLICYMAKERS): "Policymakers",
    Rule(TAGS, MONITORS): "Users of the vhost, and monitors",
    Rule(TAGS, NOBODY): "Users of the vhost",
    Rule(POLICYMAKERS, NOBODY): "Policymakers of the vhost",
    access_table.ADMINISTRATORS: "Administrators"}
RABBITMQ_ROUTES = ("RabbitMQ's API reference describes these routes. `GET /api/` lists those that "
                   "Warren serves. The OpenAPI file marks them `x-rabbitmq`, and says what each "
                   "does and who may use it.")
INTERNAL_ROUTES = ("Further routes serve `warrenctl` and the web UI, and may change in any "
                   "version. The OpenAPI file marks them `x-internal`, and says what each does "
                   "and who may use it.")
WITHOUT_LOGIN = access_table.routes_in(access_table.WITHOUT_LOGIN)


def schema_of_type(text: str) -> Json:
    if text.endswith(" or null"):
        inner = schema_of_type(text.removesuffix(" or null"))
        if "$ref" in inner or "enum" in inner:
            return {"anyOf": [inner, {"type": "null"}]}
        return inner | {"type": [inner["type"], "null"]}
    if text.startswith("list of "):
        return {"type": "array", "items": schema_of_type(text.removeprefix("list of "))}
    if "|" in text:
        return {"type": "string", "enum": text.split("|")}
    if found := re.fullmatch(r"integer(?: from (\d+)(?: to (\d+))?)?", text):
        bounds = zip(("minimum", "maximum"), found.groups(), strict=True)
        return {"type": "integer", "format": "int64"} | {key: int(n) for key, n in bounds if n}
    if text in SIMPLE_TYPES:
        return {"type": text} | ({"items": {}} if text == "array" else {})
    assert re.fullmatch(r"[A-Z]\w+", text), f"'{text}' is not a type"
    return {"$ref": f"#/components/schemas/{text}"}


def schema_of(source: Any) -> Json:
    if isinstance(source, str):
        kind, _, description = source.strip().partition(". ")
        return schema_of_type(kind) | ({"description": description} if description else {})
    schema = dict(source)
    if "description" in schema:
        schema["description"] = schema["description"].strip()
    if "anyOf" in schema:
        schema["anyOf"] = [schema_of(one) for one in schema["anyOf"]]
    if not isinstance(schema.get("additionalProperties", True), bool):
        schema["additionalProperties"] = schema_of(schema["additionalProperties"])
    if fields := schema.pop("fields", None):
        schema["type"] = "object"
        schema["properties"] = {name.rstrip("?"): schema_of(one) for name, one in fields.items()}
        if required := [name for name in fields if not name.endswith("?")]:
            schema["required"] = required
    return schema


def parameter(place: str, name: str, source: str) -> Json:
    schema = schema_of(source)
    described = {"description": schema.pop("description")} if "description" in schema else {}
    return {"name": name.rstrip("?"), "in": place, "required": not name.endswith("?"),
            **described, "schema": schema}


def content(schema: Json) -> Json:
    return {"content": {JSON_TYPE: {"schema": schema}}}


def response(status: int | str, source: Any) -> Json:
    if isinstance(source, str):
        is_success = str(status).startswith("2")
        return {"description": source} | ({} if is_success else content(schema_of("Error")))
    if "media" in source:
        form = {} if source["media"].startswith("text/") else {"format": "binary"}
        return {"description": source["description"],
                "content": {source["media"]: {"schema": {"type": "string"} | form}}}
    schema = schema_of(source.get("schema") or {"fields": source["fields"]})
    return {"description": source["description"]} | content(schema)


def request_body(source: Any) -> Json:
    if isinstance(source, dict) and "media" in source:
        return {"required": True} | response(200, source)
    schema = schema_of(source)
    return {"required": "required" in schema or "$ref" in schema} | content(schema)


def callers(route: Route) -> str:
    if route in WITHOUT_LOGIN:
        return "Anyone, without a login"
    return CALLERS[access_table.RULES.get(route, access_table.ADMINISTRATORS)]


@dataclasses.dataclass
class Section:
    title: str
    routes: dict[Route, Json]
    kind: str = "public"
    description: str = ""
    schemas: Json = dataclasses.field(default_factory=dict)

    @classmethod
    def of(cls, source: Json) -> Section:
        routes = {tuple(name.split()): {"summary": one} if isinstance(one, str) else one
                  for name, one in source["routes"].items()}
        return cls(**source | {"routes": routes})

    def table(self) -> str:
        usual = statistics.mode(map(callers, self.routes))
        but = ", unless a row says otherwise" if set(map(callers, self.routes)) != {usual} else ""
        rows = [f"| `{' '.join(route)}` | {one['summary']}"
                f"{'' if callers(route) == usual else f' ({callers(route).lower()})'} |"
                for route, one in self.routes.items()]
        return "\n".join([f"### {self.title}", "", f"Access: {usual.lower()}{but}.", "",
                          "| Request | Purpose |", "| --- | --- |", *rows])


class Descriptions:
    def __init__(self) -> None:
        documents = {path.stem: list(yaml.safe_load_all(path.read_text("utf-8")))
                     for path in sorted(OPENAPI_FILE.parent.glob("*.yaml"))}
        [self.common] = documents.pop("common")
        self.sections = sorted(
            (Section.of(one) for some in documents.values() for one in some),
            key=lambda section: ("public", "rabbitmq", "internal").index(section.kind))

    def mismatches(self, routes: Collection[Route]) -> list[str]:
        described = [route for section in self.sections for route in section.routes]
        found = {"has no description": set(routes) - set(described),
                 "is described, but is not a route": set(described) - set(routes),
                 "is described twice": {one for one in described if described.count(one) > 1}}
        return [f"{' '.join(route)} {what}" for what, some in found.items()
                for route in sorted(some)]

    def parameters(self, pattern: str, source: Json) -> list[Json]:
        known = self.common["path_parameters"] | source.get("path", {})
        found = [parameter("path", name, known[name]) for name in re.findall(r":(\w+)", pattern)]
        found += [parameter("query", *one) for one in source.get("query", {}).items()]
        if "lists" in source:
            found += [{"$ref": f"#/components/parameters/{name}"}
                      for name in self.common["list_parameters"]]
        return found

    def responses(self, kind: str, source: Json) -> Json:
        shared = {"public": {str(status): status for status in self.common["errors"]},
                  "rabbitmq": {"200": "rabbitmq", "2XX": "done", "default": "failure"},
                  "internal": {"2XX": "internal", "default": "failure"}}
        found = {status: {"$ref": f"#/components/responses/{name}"}
                 for status, name in shared[kind].items()}
        if "returns" in source:
            found["200"] = {"description": "The result."} | content(schema_of(source["returns"]))
        if row := source.get("lists"):
            found["200"] = {"description": "The rows, or with `page` one page of them."} | content(
                schema_of({"anyOf": [f"list of {row}", f"{row}Page"]}))
        for status, one in source.get("responses", {}).items():
            found[str(status)] = response(status, one)
        assert min(found).startswith("2"), f"'{source['summary']}' has no successful response"
        return dict(sorted(found.items()))

    def operation(self, section: Section, route: Route) -> Json:
        (method, pattern), source = route, section.routes[route]
        assert set(source) <= ROUTE_KEYS, f"{route} has the unknown keys {set(source) - ROUTE_KEYS}"
        found: Json = {
            "operationId": re.sub(r"\W+", "_", f"{method.lower()} {pattern}"),
            "summary": source["summary"],
            "description": f"{source.get('description', '').strip()}\n\n"
                           f"Access: {callers(route)}.".lstrip(),
            "tags": [section.title]}
        if section.kind != "public":
            found[f"x-{section.kind}"] = True
        if route in WITHOUT_LOGIN:
            found["security"] = []
        if parameters := self.parameters(pattern, source):
            found["parameters"] = parameters
        if "body" in source:
            found["requestBody"] = request_body(source["body"])
        elif "example" in source:
            found["requestBody"] = content({"type": "object", "examples": [source["example"]]})
        elif section.kind == "internal" and method in ("POST", "PUT"):
            found["requestBody"] = content({"type": "object"})
        return found | {"responses": self.responses(section.kind, source)}

    def components(self) -> Json:
        schemas = dict(self.common["schemas"])
        for section in self.sections:
            assert not schemas.keys() & section.schemas.keys(), f"{section.title} repeats a schema"
            schemas |= section.schemas
            schemas |= {f"{row}Page": {"fields": self.common["page_fields"]
                                       | {"items": f"list of {row}"}}
                        for one in section.routes.values() if (row := one.get("lists"))}
        without_schema = {
            "rabbitmq": {"description": "The result, as in RabbitMQ."} | content({}),
            "done": {"description": "A change has succeeded. The response has no body."},
            "internal": {"description": "The result, whose form may change in any version."},
            "failure": {"description": "A refusal or a failed check."} | content({})}
        return {
            "schemas": {name: schema_of(schemas[name]) for name in sorted(schemas)},
            "parameters": {name: parameter("query", f"{name}?", one)
                           for name, one in self.common["list_parameters"].items()},
            "responses": {str(status): response(status, text)
                          for status, text in self.common["errors"].items()} | without_schema,
            "securitySchemes": {"password": {"type": "http", "scheme": "basic"},
                                "token": {"type": "http", "scheme": "bearer"}}}

    def document(self) -> Json:
        paths: Json = {}
        for section in self.sections:
            for method, pattern in section.routes:
                path = "/api/" + re.sub(r":(\w+)", r"{\1}", pattern)
                paths.setdefault(path, {})[method.lower()] = self.operation(
                    section, (method, pattern))
        return {
            "openapi": "3.1.0",
            "info": {"title": "Warren's HTTP API", "version": "1",
                     "description": self.common["introduction"].strip(),
                     "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"}},
            "security": [{"password": []}, {"token": []}],
            "tags": [{"name": one.title} | ({"description": one.description.strip()}
                                            if one.description else {}) for one in self.sections],
            "paths": paths, "components": self.components()}

    def tables(self) -> str:
        """The generated part of the page of routes."""
        parts = ["## Warren's own routes"]
        parts += [one.table() for one in self.sections if one.kind == "public"]
        parts += ["## RabbitMQ's routes", RABBITMQ_ROUTES]
        parts += ["## Internal routes", INTERNAL_ROUTES]
        return "\n" + "\n\n".join(parts) + "\n"


def json_text(value: Any, depth: int = 0) -> str:
    """Each operation and each schema gets one line, so that a change has a short difference."""
    if depth == 3 or not isinstance(value, dict):
        return json.dumps(value)
    members = ",\n".join(f"{' ' * (depth + 1)}{json.dumps(name)}: {json_text(one, depth + 1)}"
                         for name, one in value.items())
    return f"{{\n{members}\n{' ' * depth}}}"
