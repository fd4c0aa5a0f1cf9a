namespace RedisLocking.AspNetCore.Responses;

/// <summary>Exposes the response body as a stream that defers the end of the response. See <see cref="DeferredResponse"/>.</summary>
internal sealed class DeferredResponseStream(DeferredResponse response, Stream inner) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        response.RecordWrite(buffer.Length);
        if (response.IsFullyWritten)
            return WriteEndAsync(buffer, cancellationToken);
        if (response.MightBeComplete())
            return response.DeferFirstFlushAsync(buffer, cancellationToken);

        response.StartStreaming();
        return inner.WriteAsync(buffer, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        if (response.TryDeferFlush())
            return Task.CompletedTask;
        if (response.MightBeComplete())
            return response.DeferFirstFlushAsync(ReadOnlyMemory<byte>.Empty, cancellationToken).AsTask();

        response.StartStreaming();
        return inner.FlushAsync(cancellationToken);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        response.RecordWrite(buffer.Length);
        if (!response.IsFullyWritten)
        {
            response.StartStreaming();
            inner.Write(buffer);
            return;
        }

        var immediateLength = response.GetImmediateLength(buffer.Length);
        if (immediateLength > 0)
            inner.Write(buffer[..immediateLength]);
        response.WriteDeferred(buffer[immediateLength..]);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        if (response.TryDeferFlush())
            return;

        response.StartStreaming();
        inner.Flush();
    }

    public override IAsyncResult BeginWrite(byte[] buffer, int offset, int count, AsyncCallback? callback, object? state) =>
        TaskToAsyncResult.Begin(WriteAsync(buffer, offset, count, CancellationToken.None), callback, state);

    public override void EndWrite(IAsyncResult asyncResult) => TaskToAsyncResult.End(asyncResult);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private async ValueTask WriteEndAsync(ReadOnlyMemory<byte> end, CancellationToken cancellationToken)
    {
        var immediateLength = response.GetImmediateLength(end.Length);
        if (immediateLength > 0)
            await inner.WriteAsync(end[..immediateLength], cancellationToken).ConfigureAwait(false);
        await response.WriteDeferredAsync(end[immediateLength..], cancellationToken).ConfigureAwait(false);
    }
}
