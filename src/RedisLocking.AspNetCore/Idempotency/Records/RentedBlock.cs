using System.Buffers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>A pooled buffer for reading a request body block by block.</summary>
/// <param name="reservedBytes">The space that the caller needs in addition to one block.</param>
internal sealed class RentedBlock(int reservedBytes = 0) : IDisposable
{
    private const int BlockSize = 64 * 1024;

    public byte[] Bytes { get; } = ArrayPool<byte>.Shared.Rent(BlockSize + reservedBytes);

    public void Dispose() => ArrayPool<byte>.Shared.Return(Bytes);
}
