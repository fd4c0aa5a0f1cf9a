using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace RedisLocking.Connections;

/// <summary>
/// Represents a network stream that is read on a dedicated thread, which also runs the continuations of its reads. A <see cref="NetworkStream"/>
/// needs a free thread pool thread for each read that must wait. Only one read is allowed at a time.
/// </summary>
/// <param name="socket">The socket, which is closed together with the stream.</param>
/// <param name="onUsed">Called once, before the first synchronous write or when the stream is closed.</param>
internal sealed class ThreadedStream(Socket socket, Action? onUsed = null) : NetworkStream(socket, ownsSocket: true), IValueTaskSource<int>
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Action? _onUsed = onUsed;
    private ManualResetValueTaskSourceCore<int> _readResult;
    private Memory<byte> _buffer;
    private bool _isAwaited;
    private bool _hasThread;

    // This method only stores the buffer. The read starts when the result is awaited, in OnCompleted.
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _buffer = buffer;
        _readResult.Reset();
        return new ValueTask<int>(this, _readResult.Version);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(Span<byte> buffer)
    {
        // Wait with Poll, which blocks in the kernel. A blocking receive would allocate, and would depend on the thread that monitors all sockets.
        while (!Socket.Poll(PollTimeout, SelectMode.SelectRead))
        {
        }

        return base.Read(buffer);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (_onUsed is not null)
            InvokeOnUsedOnce();
        base.Write(buffer);
    }

    int IValueTaskSource<int>.GetResult(short token) => _readResult.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _readResult.GetStatus(token);

    // The read starts here, because if it completed before the continuation was registered, the continuation would run on the thread pool.
    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        _readResult.OnCompleted(continuation, state, token, flags);
        lock (_gate)
        {
            _isAwaited = true;
            if (_hasThread)
                return;
            _hasThread = true;
        }

        new Thread(ReadWhileAwaited) { IsBackground = true, Name = "RedisLocking reader" }.UnsafeStart();
    }

    protected override void Dispose(bool disposing)
    {
        InvokeOnUsedOnce();
        base.Dispose(disposing);
    }

    private void InvokeOnUsedOnce()
    {
        var callback = Interlocked.Exchange(ref _onUsed, null);
        callback?.Invoke();
    }

    private void ReadWhileAwaited()
    {
        while (TakeRead())
        {
            int count;
            try
            {
                count = Read(_buffer.Span);
            }
            catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
            {
                _readResult.SetException(error);
                continue;
            }

            _readResult.SetResult(count);
        }
    }

    /// <summary>Returns true if a read is waiting to run. Otherwise, the thread must exit, and the next read starts a new one.</summary>
    private bool TakeRead()
    {
        lock (_gate)
        {
            _hasThread = _isAwaited;
            _isAwaited = false;
            return _hasThread;
        }
    }
}
