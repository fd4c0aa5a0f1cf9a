using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Identifies a request by what it says. Blanks, escapes, the order of members and parameters, and the antiforgery token of a form
/// do not count. A body that is neither valid JSON nor a valid form counts byte for byte.
/// </summary>
/// <remarks>Names that differ only in case keep their order, because binders take them for one name, and the order decides its value.</remarks>
internal sealed class ContentDigest
{
    private const byte Version = 2;

    private readonly IncrementalHash _hash;

    private ContentDigest(IncrementalHash hash) => _hash = hash;

    public static async ValueTask<byte[]> OfAsync(HttpRequest request, RecordKey key, ReadOnlyMemory<byte> body, string tokenField)
    {
        using var hash = key.CreateDigest();
        var digest = new ContentDigest(hash);
        if (!await digest.TryAddBodyAsync(request, body, tokenField).ConfigureAwait(false))
            digest.Add('B', body.Span);
        digest.Add('P', $"{request.PathBase}{request.Path}");
        digest.AddPairs('Q', request.QueryString.Value, except: null);
        return [Version, .. hash.GetHashAndReset()];
    }

    /// <summary>Returns null if the body is not multipart.</summary>
    public static string? BoundaryOf(HttpRequest request) =>
        request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) is true && MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            ? HeaderUtilities.RemoveQuotes(type.Boundary).ToString()
            : null;

    private async ValueTask<bool> TryAddBodyAsync(HttpRequest request, ReadOnlyMemory<byte> body, string tokenField)
    {
        try
        {
            if (BoundaryOf(request) is { } boundary)
                await AddSectionsAsync(boundary, body, tokenField).ConfigureAwait(false);
            else if (FormBody.IsForm(request) && Utf8.IsValid(body.Span))
                AddPairs('F', Encoding.UTF8.GetString(body.Span), tokenField);
            else if (request.HasJsonContentType() && !body.IsEmpty)
                AddJson(body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body);
            else
                return false;
            return true;
        }
        catch (Exception invalid) when (invalid is JsonException or ArgumentException or InvalidOperationException or InvalidDataException or IOException)
        {
            return false; // The endpoint decides what to do with such a body.
        }
    }

    private void AddPairs(char kind, string? text, string? except)
    {
        if (string.IsNullOrEmpty(text))
            return;

        var pairs = new List<(string Name, string Value)>();
        foreach (var pair in new QueryStringEnumerable(text))
            pairs.Add((pair.DecodeName().ToString(), pair.DecodeValue().ToString()));
        foreach (var (name, value) in pairs.Where(pair => pair.Name != except).OrderBy(static pair => pair.Name, StringComparer.OrdinalIgnoreCase))
        {
            Add(kind, name);
            Add('=', value);
        }
    }

    private async Task AddSectionsAsync(string boundary, ReadOnlyMemory<byte> body, string tokenField)
    {
        var bytes = MemoryMarshal.TryGetArray(body, out var array) ? array : body.ToArray();
        using var whole = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        var reader = new MultipartReader(boundary, whole);
        while (await reader.ReadNextSectionAsync(CancellationToken.None).ConfigureAwait(false) is { } section)
        {
            if (section.GetContentDispositionHeader()?.Name.Equals(tokenField, StringComparison.Ordinal) is true)
                continue;

            using var value = new MemoryStream();
            await section.Body.CopyToAsync(value, CancellationToken.None).ConfigureAwait(false);
            Add('M', string.Join('\n', section.Headers!));
            Add('=', value.GetBuffer().AsSpan(0, (int)value.Length));
        }
    }

    private void AddJson(ReadOnlyMemory<byte> body)
    {
        using var json = JsonDocument.Parse(body);
        AddJson(json.RootElement);
    }

    private void AddJson(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                Add('{', []);
                foreach (var (index, member) in json.EnumerateObject().Index().OrderBy(static member => member.Item.Name, StringComparer.OrdinalIgnoreCase))
                {
                    Add(':', member.Name);
                    if (member.Name.StartsWith('$'))
                        Add('$', index.ToString(CultureInfo.InvariantCulture)); // Binders accept "$type" only at the start.
                    AddJson(member.Value);
                }

                Add('}', []);
                break;
            case JsonValueKind.Array:
                Add('[', []);
                foreach (var item in json.EnumerateArray())
                    AddJson(item);
                Add(']', []);
                break;
            case JsonValueKind.String:
                Add('"', json.GetString()!);
                break;
            default:
                Add('#', JsonMarshal.GetRawUtf8Value(json)); // A number stays as it is written, because a decimal tells 1.0 from 1.
                break;
        }
    }

    private void Add(char kind, string text) => Add(kind, Encoding.UTF8.GetBytes(text));

    // Each part has its kind and its length in front, so that different requests give different bytes.
    private void Add(char kind, ReadOnlySpan<byte> part)
    {
        Span<byte> head = [(byte)kind, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(head[1..], part.Length);
        _hash.AppendData(head);
        _hash.AppendData(part);
    }
}
