// No thread can be started while the file FOLDER/at-limit exists.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <unistd.h>

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*),
                   void* argument) {
  if (access(FOLDER "/at-limit", F_OK) == 0) return EAGAIN;
  __typeof__(pthread_create)* create = dlsym(RTLD_NEXT, "pthread_create");
  return create(thread, attributes, run, argument);
}
