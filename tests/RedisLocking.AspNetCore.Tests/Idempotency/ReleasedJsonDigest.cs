using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>The algorithm with which releases up to 0.6.0 hash a JSON body. Their digests are stored, so this model must not change.</summary>
internal static class ReleasedJsonDigest
{
    public static void Append(IncrementalHash hash, ReadOnlyMemory<byte> utf8Json)
    {
        using var document = JsonDocument.Parse(utf8Json);
        AppendValue(hash, document.RootElement);
    }

    private static void AppendValue(IncrementalHash hash, JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                AppendPart(hash, '{');
                foreach (var (index, member) in json.EnumerateObject().Index().OrderBy(member => member.Item.Name, StringComparer.OrdinalIgnoreCase))
                {
                    AppendPart(hash, ':', member.Name);
                    if (member.Name.StartsWith('$'))
                        AppendPart(hash, '$', $"{index}");
                    AppendValue(hash, member.Value);
                }

                AppendPart(hash, '}');
                break;
            case JsonValueKind.Array:
                AppendPart(hash, '[');
                foreach (var item in json.EnumerateArray())
                    AppendValue(hash, item);
                AppendPart(hash, ']');
                break;
            case JsonValueKind.String:
                AppendPart(hash, '"', json.GetString()!);
                break;
            default:
                AppendPart(hash, '#', json.GetRawText());
                break;
        }
    }

    private static void AppendPart(IncrementalHash hash, char kind, string text = "")
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        Span<byte> header = [(byte)kind, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], bytes.Length);
        hash.AppendData(header);
        hash.AppendData(bytes);
    }
}
