// A library for LD_PRELOAD that logs how long a thread holds others up. It measures CPU time, so a busy machine hardly
// changes the figures. It appends lines of this form to the file HOLDS_FILE:
//
//     KIND MILLISECONDS THREAD WAITING_THREAD HOLDS_NODE ADDRESS...
//
// - A "run" is the time of a thread between two looks at the clock. The event loop looks at least once in each turn.
// - A "lock" is the time that the holder of a parking_lot lock has used while another thread waited for the lock.
//
// The addresses are the stack at the end of the hold. `addr2line -Cfe BINARY ADDRESS...` names the functions.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <link.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>

// Shorter holds are not logged.
#define HOLD_MS_MIN 1.0

// Reading the CPU time takes a system call, so a thread reads it at most this often. A run can seem longer by this much.
#define READING_INTERVAL_MS 0.25

#define THREADS_MAX 1024
#define FRAMES_MAX 20
#define NAME_BYTES 16

struct thread {
    // The clock of the thread's CPU time, or 0 once the thread has ended.
    _Atomic clockid_t clock;
    // The address of the futex on which the thread sleeps, or 0.
    _Atomic long futex;
    char name[NAME_BYTES];
    // The CPU time of each thread when this thread began to wait. Any of them may be the holder.
    double cpu_ms_at_wait[THREADS_MAX];
};

static struct thread threads[THREADS_MAX];
static _Atomic int thread_count;
static __thread int own_index = -1;

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static long (*real_syscall)(long, ...);
static int log_file;

// Prepares the library and the calling thread. The first call happens before the process has a second thread.
__attribute__((constructor)) static void enter(void) {
    if (!real_syscall) {
        real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
        real_syscall = dlsym(RTLD_NEXT, "syscall");
        log_file = open(getenv("HOLDS_FILE"), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    }
    if (own_index < 0) {
        own_index = thread_count++;
        if (own_index >= THREADS_MAX) {
            fputs("holds.c: too many threads; raise THREADS_MAX\n", stderr);
            abort();
        }
        clockid_t clock;
        pthread_getcpuclockid(pthread_self(), &clock);
        threads[own_index].clock = clock;
    }
}

// Returns -1 for the clock of a thread that has ended.
static double read_ms(clockid_t clock) {
    struct timespec time;
    if (real_clock_gettime(clock, &time) != 0) {
        return -1;
    }
    return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

static void log_hold(const char *kind, double ms, const char *waiting_thread) {
    char name[NAME_BYTES];
    prctl(PR_GET_NAME, name);
    char line[128 + 17 * FRAMES_MAX];
    int length = sprintf(line, "%s %.2f %s %s %.16s", kind, ms, name, waiting_thread, getenv("HOLDS_NODE"));
    void *stack[FRAMES_MAX];
    int frames = backtrace(stack, FRAMES_MAX);
    for (int i = 0; i < frames; i++) {
        Dl_info info;
        struct link_map *object;
        // Only the executable has an empty name. The frames of libraries are left out.
        if (dladdr1(stack[i], &info, (void **)&object, RTLD_DL_LINKMAP) && object->l_name[0] == '\0') {
            length += sprintf(line + length, " %lx", (unsigned long)stack[i] - object->l_addr);
        }
    }
    line[length++] = '\n';
    real_syscall(SYS_write, log_file, line, (long)length);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    static __thread double last_wall_ms;
    static __thread double last_cpu_ms;
    enter();
    double wall_ms = read_ms(CLOCK_MONOTONIC);
    if (wall_ms - last_wall_ms > READING_INTERVAL_MS) {
        double cpu_ms = read_ms(CLOCK_THREAD_CPUTIME_ID);
        if (cpu_ms - last_cpu_ms > HOLD_MS_MIN) {
            log_hold("run", cpu_ms - last_cpu_ms, "-");
            // Logging is not a part of the next run.
            cpu_ms = read_ms(CLOCK_THREAD_CPUTIME_ID);
        }
        last_wall_ms = wall_ms;
        last_cpu_ms = cpu_ms;
    }
    return real_clock_gettime(clock, time);
}

static void begin_wait(long futex) {
    struct thread *own = &threads[own_index];
    for (int i = 0; i < thread_count; i++) {
        clockid_t clock = threads[i].clock;
        if (clock != 0) {
            own->cpu_ms_at_wait[i] = read_ms(clock);
            if (own->cpu_ms_at_wait[i] < 0) {
                threads[i].clock = 0;
            }
        }
    }
    prctl(PR_GET_NAME, own->name);
    own->futex = futex;
}

// The thread that wakes a waiting thread is the one that has held the lock.
static void end_hold(long futex) {
    for (int i = 0; i < thread_count; i++) {
        if (threads[i].futex == futex) {
            double began_ms = threads[i].cpu_ms_at_wait[own_index];
            double held_ms = read_ms(CLOCK_THREAD_CPUTIME_ID) - began_ms;
            if (began_ms > 0 && held_ms > HOLD_MS_MIN) {
                log_hold("lock", held_ms, threads[i].name);
            }
        }
    }
}

// Only parking_lot waits with FUTEX_WAIT_PRIVATE. Rust's standard library uses FUTEX_WAIT_BITSET.
long syscall(long number, long address, long operation, long third, long fourth, long fifth, long sixth) {
    enter();
    if (number == SYS_futex && (int)operation == FUTEX_WAIT_PRIVATE) {
        begin_wait(address);
    }
    if (number == SYS_futex && (int)operation == FUTEX_WAKE_PRIVATE) {
        end_hold(address);
    }
    long result = real_syscall(number, address, operation, third, fourth, fifth, sixth);
    threads[own_index].futex = 0;
    return result;
}
