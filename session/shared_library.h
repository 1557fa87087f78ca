// A library that is loaded at its first use. Only few runs need libcurl or Kerberos: the others start without their 30
// libraries, and programs that embed this one need not link them.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <dlfcn.h>

namespace slipstream {

// Declares a member that points to the function of this name, in a struct that derives from SharedLibrary.
#define SLIP_LOADED(function) decltype(&::function) function = Find<decltype(&::function)>(#function)

class SharedLibrary {
 public:
  // `package`: what installs the file on Debian and Ubuntu. The library stays loaded until the process ends.
  SharedLibrary(const char* file, const char* package) : handle_(::dlopen(file, RTLD_NOW | RTLD_LOCAL)) {
    if (handle_ == nullptr)
      status_ = absl::UnimplementedError(absl::StrCat("cannot load ", file, ": install the package ", package));
  }

  // kUnimplemented: the library or one of its functions is missing. Call none of them then.
  const absl::Status& status() const { return status_; }

 protected:
  template <class Function>
  Function Find(const char* name) {
    void* const found = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
    if (found == nullptr) status_.Update(absl::UnimplementedError(absl::StrCat("a library is too old for ", name)));
    return reinterpret_cast<Function>(found);
  }

  // Returns the function that this library calls in one of its own dependencies. Null if it has none of this name, or
  // if the process exports another one, which the library may call instead.
  template <class Function>
  Function FindInDependencies(const char* name) const {
    void* const found = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
    void* const exported = ::dlsym(RTLD_DEFAULT, name);
    return exported == nullptr || exported == found ? reinterpret_cast<Function>(found) : nullptr;
  }

 private:
  void* const handle_;
  absl::Status status_;
};

}  // namespace slipstream
