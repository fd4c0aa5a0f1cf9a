using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>Implements a minimal gRPC client for etcd that can put and watch one key.</summary>
internal sealed class EtcdClient(Uri address) : IDisposable
{
    // The tags of the first two length-delimited fields in the messages of etcd's rpc.proto.
    private const byte FirstField = 0x0A, SecondField = 0x12;
    private const int FrameHeaderLength = 5;

    private readonly HttpClient _http = new()
    {
        BaseAddress = address,
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    public async Task PutAsync(string key, string value, CancellationToken stop)
    {
        var keyField = EncodeField(FirstField, Encoding.UTF8.GetBytes(key));
        var valueField = EncodeField(SecondField, Encoding.UTF8.GetBytes(value));
        using var request = CreateRequest("/etcdserverpb.KV/Put", new ByteArrayContent(EncodeFrame([.. keyField, .. valueField])));
        using var response = await _http.SendAsync(request, stop);
        response.EnsureSuccessStatusCode();
        await response.Content.CopyToAsync(Stream.Null, stop);
    }

    /// <summary>Returns a timestamp when the watch starts, and then one for each change.</summary>
    public async IAsyncEnumerable<long> WatchAsync(string key, [EnumeratorCancellation] CancellationToken stop)
    {
        // The message is WatchRequest { create_request: WatchCreateRequest { key } }.
        var keyField = EncodeField(FirstField, Encoding.UTF8.GetBytes(key));
        var createRequestField = EncodeField(FirstField, keyField);
        using var content = new OpenEndedContent(EncodeFrame(createRequestField), stop);
        using var request = CreateRequest("/etcdserverpb.Watch/Watch", content);
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        await using var body = await response.Content.ReadAsStreamAsync(stop);
        var header = new byte[FrameHeaderLength];
        while (true)
        {
            await body.ReadExactlyAsync(header, stop);
            var message = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
            await body.ReadExactlyAsync(message, stop);
            yield return Stopwatch.GetTimestamp();
        }
    }

    public void Dispose() => _http.Dispose();

    private static HttpRequestMessage CreateRequest(string method, HttpContent content)
    {
        content.Headers.ContentType = new("application/grpc");
        return new HttpRequestMessage(HttpMethod.Post, method)
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { TE = { new("trailers") } },
        };
    }

    // All contents are shorter than 128 bytes, so the length fits in one byte.
    private static byte[] EncodeField(byte field, byte[] content) => [field, (byte)content.Length, .. content];

    // A gRPC frame consists of a compression flag, the length as four big-endian bytes, and the message.
    private static byte[] EncodeFrame(byte[] message) => [0, 0, 0, 0, (byte)message.Length, .. message];

    /// <summary>Represents a request body that stays open after its first message.</summary>
    private sealed class OpenEndedContent(byte[] first, CancellationToken stop) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(first, stop);
            await stream.FlushAsync(stop);
            await Task.Delay(Timeout.InfiniteTimeSpan, stop);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
