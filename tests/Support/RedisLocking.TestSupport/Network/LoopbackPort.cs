using System.Net;
using System.Net.Sockets;

namespace RedisLocking.TestSupport;

/// <summary>
/// Selects ports to listen on. Each test process reserves a block of ports and uses them in order, so a port isn't reused soon after its server stops
/// or its proxy refuses connections. Otherwise, another test's server could respond on that port.
/// </summary>
internal static class LoopbackPort
{
    // The blocks are below the ephemeral port range, which starts at 32768 on Linux. Otherwise, a client that reconnects to a stopped server could be
    // assigned that server's port and connect to itself. A cluster node also listens on its port plus 10,000, which must be below the ephemeral range
    // and outside all blocks.
    private const int FirstPort = 12_000;
    private const int BlockCount = 10;
    private const int BlockSize = 1_000;

    private static readonly Lock Gate = new();
    private static readonly int Block = Random.Shared.Next(BlockCount);

    // The socket that reserves the block until the process exits, or null if there are more processes than blocks.
    private static readonly Socket? Reservation = TryReserveBlock(ref Block);
    private static int _next;

    public static int Pick()
    {
        lock (Gate)
        {
            for (var attempt = 0; attempt < BlockSize; attempt++)
            {
                var port = FirstPort + (Block * BlockSize) + (_next % BlockSize);
                _next++;
                if (IsFree(port))
                    return port;
            }
        }

        var usage = Reservation is null ? "shared with other processes" : "reserved for this process";
        throw new InvalidOperationException($"All {BlockSize} loopback ports starting at {FirstPort + (Block * BlockSize)} are in use. The block is {usage}.");
    }

    // A process reserves a block by binding its first port for UDP, which the tests don't otherwise use.
    // The search starts at the specified block, which is updated to the block that was reserved.
    private static Socket? TryReserveBlock(ref int block)
    {
        for (var attempt = 0; attempt < BlockCount; attempt++)
        {
            var reservation = TryBind(FirstPort + (block * BlockSize), SocketType.Dgram, ProtocolType.Udp);
            if (reservation is not null)
                return reservation;

            block = (block + 1) % BlockCount;
        }

        return null;
    }

    // The probe doesn't listen, so a copy of the socket that a starting child process inherits doesn't block the port.
    private static bool IsFree(int port)
    {
        using var probe = TryBind(port, SocketType.Stream, ProtocolType.Tcp);
        return probe is not null;
    }

    private static Socket? TryBind(int port, SocketType type, ProtocolType protocol)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            socket.Dispose();
            return null;
        }
    }
}
