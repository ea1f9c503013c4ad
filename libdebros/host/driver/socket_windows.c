/* socket.h on Windows, which has neither fork() nor SIGPIPE. */
#include "driver/socket.h"

#include <iphlpapi.h>

void dbr_socket_opened(const uv_handle_t *handle)
{
    (void)handle;
}

void dbr_socket_close(uv_handle_t *handle, uv_close_cb closed)
{
    uv_close(handle, closed);
}

void dbr_socket_close_listener(uv_handle_t *handle, uv_close_cb closed)
{
    uv_close(handle, closed);
}

int dbr_socket_set(const uv_handle_t *handle, int level, int option, const void *value,
                   size_t size)
{
    uv_os_fd_t fd;
    int err = uv_fileno(handle, &fd);
    if (err == 0 && setsockopt((SOCKET)fd, level, option, value, (int)size) != 0) {
        err = uv_translate_sys_error(WSAGetLastError());
    }
    return err;
}

/* Windows has only SO_REUSEADDR, which lets other programs take the port. */
int dbr_socket_share_port(const uv_handle_t *handle)
{
    (void)handle;
    return UV_ENOTSUP;
}

int dbr_socket_bind_shared(uv_tcp_t *handle, const struct sockaddr *address)
{
    (void)handle;
    (void)address;
    return UV_ENOTSUP;
}

int dbr_socket_try_write(uv_tcp_t *handle, uv_buf_t buf)
{
    return uv_try_write((uv_stream_t *)handle, &buf, 1);
}

/* libuv reports the alias of an interface, which if_nametoindex() does not know. */
uint32_t dbr_socket_interface_index(const char *name)
{
    WCHAR alias[IF_MAX_STRING_SIZE + 1];
    NET_LUID luid;
    NET_IFINDEX index = 0;
    bool is_found =
        MultiByteToWideChar(CP_UTF8, 0, name, -1, alias, ARRAYSIZE(alias)) > 0 &&
        ConvertInterfaceAliasToLuid(alias, &luid) == NO_ERROR &&
        ConvertInterfaceLuidToIndex(&luid, &index) == NO_ERROR;
    return is_found ? index : 0;
}

const char *dbr_socket_list_command(bool is_udp)
{
    (void)is_udp;
    return "netstat -ano";
}
