using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>An answer as it is stored: version, status, headers and body.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Headers">The headers that the endpoint has set.</param>
/// <param name="Body">The body; null if the answer was too large to keep, a stream, or cut off.</param>
internal sealed record KeptAnswer(int Status, IReadOnlyList<KeyValuePair<string, StringValues>> Headers, ReadOnlyMemory<byte>? Body)
{
    private const byte Version = 1;
    private const int UsualHeadBytes = 256;

    /// <summary>Marks an answer that was stored.</summary>
    public const string ReplayHeader = "Idempotent-Replayed";

    /// <summary>Stands for the answer of a handler that has begun, and must not run again. The second release answers it with 410.</summary>
    public static readonly KeptAnswer OutcomeUnknown = new(Status: 0, [], Body: null);

    public bool IsOutcomeUnknown => Status == OutcomeUnknown.Status;

    /// <summary>Whether it is a success or a redirect.</summary>
    public bool IsSuccess => Status < StatusCodes.Status400BadRequest;

    public AnswerOrigin? Origin { get; init; }

    public static bool HasBody(int status) =>
        status is not (< StatusCodes.Status200OK or StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent or StatusCodes.Status304NotModified);

    /// <summary>Returns null if the answer has no such header.</summary>
    public string? Header(string name)
    {
        for (var index = 0; index < Headers.Count; index++)
        {
            if (Headers[index].Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                return Headers[index].Value.ToString();
        }

        return null;
    }

    /// <summary>The answer without these headers.</summary>
    public KeptAnswer Without(IReadOnlyCollection<string> excludedHeaders) => excludedHeaders.Any(name => Header(name) is not null)
        ? this with { Headers = [.. Headers.Where(header => !excludedHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase))] }
        : this;

    public ReadOnlySpan<byte> Write()
    {
        using var stream = new MemoryStream(UsualHeadBytes + (Body?.Length ?? 0));
        using (var writer = new BinaryWriter(stream, Encoding.UTF8, leaveOpen: true))
        {
            writer.Write(Version);
            writer.Write((ushort)Status);
            var headers = Origin is null ? Headers : [.. Headers, new(Origin.ToHeaderName(), StringValues.Empty)];
            writer.Write7BitEncodedInt(headers.Count);
            foreach (var (name, values) in headers)
            {
                writer.Write(name);
                writer.Write7BitEncodedInt(values.Count);
                foreach (var value in values)
                    writer.Write(value ?? "");
            }

            writer.Write(Body is not null);
        }

        if (Body is { } body)
            stream.Write(body.Span);
        return stream.GetBuffer().AsSpan(0, (int)stream.Length);
    }

    /// <exception cref="InvalidDataException">The format is another one, perhaps of a later version.</exception>
    public static KeptAnswer Read(byte[] bytes)
    {
        using var stream = new MemoryStream(bytes);
        using var reader = new BinaryReader(stream, Encoding.UTF8);
        try
        {
            if (reader.ReadByte() is var version && version != Version)
                throw new InvalidDataException($"The answer has version {version} of its format; this process reads version {Version}.");

            var status = reader.ReadUInt16();
            var headers = new KeyValuePair<string, StringValues>[reader.Read7BitEncodedInt()];
            for (var index = 0; index < headers.Length; index++)
            {
                var name = reader.ReadString();
                var values = new string[reader.Read7BitEncodedInt()];
                for (var value = 0; value < values.Length; value++)
                    values[value] = reader.ReadString();
                headers[index] = new(name, values);
            }

            var origin = headers is [.., var last] ? AnswerOrigin.FromHeaderName(last.Key) : null;
            var body = reader.ReadBoolean() ? bytes.AsMemory((int)stream.Position) : default(ReadOnlyMemory<byte>?);
            return new KeptAnswer(status, origin is null ? headers : headers[..^1], body) { Origin = origin };
        }
        catch (EndOfStreamException cutOff)
        {
            throw new InvalidDataException("The answer is cut off.", cutOff);
        }
    }

    /// <summary>Sets the status and the headers.</summary>
    public void WriteHead(HttpResponse response)
    {
        response.StatusCode = Status;
        foreach (var (name, values) in Headers)
            response.Headers[name] = values;
    }

    /// <summary>Sends the body. The first answer and its replays go through here, so they have the same bytes.</summary>
    public static async Task SendBodyAsync(HttpContext context, ReadOnlyMemory<byte> body)
    {
        // Without a body, the application's status code pages may still write one.
        var response = context.Response;
        if (body.IsEmpty || !HasBody(response.StatusCode))
            return;
        response.ContentLength = body.Length;
        await response.Body.WriteAsync(body, CancellationToken.None).ConfigureAwait(false);
    }
}
