// jemalloc's control function. It is null in a program that is not linked with jemalloc.
#pragma once

#include <cstddef>

extern "C" int mallctl(const char* name, void* old, std::size_t* old_size, void* value,
                       std::size_t size) __attribute__((weak));
