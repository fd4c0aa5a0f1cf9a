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
/// Computes a digest of a request's logical content. White space, escaping, the order of members and parameters, and a form's antiforgery token are
/// ignored. A body that is neither valid JSON nor a valid form is hashed byte for byte.
/// </summary>
/// <remarks>Names that differ only in case keep their order, because model binders treat them as one name and the order determines its value.</remarks>
internal sealed class ContentDigest
{
    private const byte Version = 2;

    private readonly IncrementalHash _hash;

    private ContentDigest(IncrementalHash hash) => _hash = hash;

    /// <inheritdoc cref="BufferedBody.ReadAsync" path="/exception"/>
    public static async ValueTask<byte[]> ComputeAsync(HttpRequest request, RecordKey key, BufferedBody body, string tokenField)
    {
        var length = await body.GetLengthAsync().ConfigureAwait(false);
        using var hash = key.CreateDigest();
        var digest = new ContentDigest(hash);

        // Parts that were added before a syntax error remain in the hash. Stored digests depend on that.
        var isParsed = await digest.TryAddBodyAsync(request, body, tokenField).ConfigureAwait(false);
        if (!isParsed)
            await digest.AddAsync('B', body.Rewind(), length).ConfigureAwait(false);
        digest.Add('P', $"{request.PathBase}{request.Path}");
        digest.AddPairs('Q', request.QueryString.Value, except: null);
        return [Version, .. hash.GetHashAndReset()];
    }

    /// <summary>Returns the multipart boundary, or null if the body isn't multipart.</summary>
    public static string? FindBoundary(HttpRequest request) =>
        request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) is true
        && MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            ? HeaderUtilities.RemoveQuotes(type.Boundary).ToString()
            : null;

    // The endpoint decides how to respond to a malformed body.
    private static bool IsSyntaxError(Exception failure) =>
        failure is JsonException or ArgumentException or InvalidOperationException or InvalidDataException or IOException;

    private static bool IsTokenSection(MultipartSection section, string tokenField) =>
        section.GetContentDispositionHeader()?.Name.Equals(tokenField, StringComparison.Ordinal) is true;

    /// <summary>Returns the lengths of the sections that precede the first syntax error, and whether the whole body is valid.</summary>
    private static async Task<(List<int> Lengths, bool IsValid)> MeasureSectionsAsync(string boundary, Stream body)
    {
        var lengths = new List<int>();
        try
        {
            var reader = new MultipartReader(boundary, body);
            while (true)
            {
                var section = await reader.ReadNextSectionAsync(CancellationToken.None).ConfigureAwait(false);
                if (section is null)
                    break;

                await section.Body.DrainAsync(CancellationToken.None).ConfigureAwait(false);
                lengths.Add((int)section.Body.Length);
            }

            return (lengths, IsValid: true);
        }
        catch (Exception failure) when (IsSyntaxError(failure))
        {
            return (lengths, IsValid: false);
        }
    }

    private async ValueTask<bool> TryAddBodyAsync(HttpRequest request, BufferedBody body, string tokenField)
    {
        if (FindBoundary(request) is { } boundary)
            return await TryAddSectionsAsync(boundary, body, tokenField).ConfigureAwait(false);

        var isForm = FormBody.IsForm(request);
        if (!isForm && !request.HasJsonContentType())
            return false;

        var bytes = await body.ToArrayAsync().ConfigureAwait(false);
        return isForm ? TryAddForm(bytes, tokenField) : TryAddJson(bytes);
    }

    private bool TryAddForm(byte[] body, string tokenField)
    {
        if (!Utf8.IsValid(body))
            return false;

        AddPairs('F', Encoding.UTF8.GetString(body), tokenField);
        return true;
    }

    private void AddPairs(char kind, string? text, string? except)
    {
        if (string.IsNullOrEmpty(text))
            return;

        var pairs = new List<(string Name, string Value)>();
        foreach (var pair in new QueryStringEnumerable(text))
            pairs.Add((pair.DecodeName().ToString(), pair.DecodeValue().ToString()));

        var sortedPairs = pairs
            .Where(pair => pair.Name != except)
            .OrderBy(static pair => pair.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in sortedPairs)
        {
            Add(kind, name);
            Add('=', value);
        }
    }

    // The length of a section is hashed before its content, so the body is read twice.
    private async Task<bool> TryAddSectionsAsync(string boundary, BufferedBody body, string tokenField)
    {
        var (lengths, isValid) = await MeasureSectionsAsync(boundary, body.Rewind()).ConfigureAwait(false);
        if (lengths.Count == 0)
            return isValid;

        var reader = new MultipartReader(boundary, body.Rewind());
        foreach (var length in lengths)
        {
            var section = (await reader.ReadNextSectionAsync(CancellationToken.None).ConfigureAwait(false))!;
            if (IsTokenSection(section, tokenField))
                continue;

            Add('M', string.Join('\n', section.Headers!));
            await AddAsync('=', section.Body, length).ConfigureAwait(false);
        }

        return isValid;
    }

    private bool TryAddJson(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty)
            return false;

        try
        {
            using var json = JsonDocument.Parse(body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body);
            AddJson(json.RootElement);
            return true;
        }
        catch (Exception failure) when (IsSyntaxError(failure))
        {
            return false;
        }
    }

    private void AddJson(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                Add('{', []);
                var sortedMembers = json.EnumerateObject()
                    .Index()
                    .OrderBy(static member => member.Item.Name, StringComparer.OrdinalIgnoreCase);
                foreach (var (index, member) in sortedMembers)
                {
                    Add(':', member.Name);
                    if (member.Name.StartsWith('$'))
                        Add('$', index.ToString(CultureInfo.InvariantCulture)); // Binders accept "$type" only as the first member.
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
                AddJsonString(json);
                break;
            default:
                Add('#', JsonMarshal.GetRawUtf8Value(json)); // Hash a number as written, because decimal distinguishes 1.0 from 1.
                break;
        }
    }

    // A string can contain a whole file in Base64, so it's copied only if it must be unescaped.
    private void AddJsonString(JsonElement json)
    {
        var raw = JsonMarshal.GetRawUtf8Value(json)[1..^1];
        var isLiteral = !raw.Contains((byte)'\\') && Utf8.IsValid(raw);
        if (isLiteral)
            Add('"', raw);
        else
            Add('"', json.GetString()!);
    }

    private void Add(char kind, string text) => Add(kind, Encoding.UTF8.GetBytes(text));

    private void Add(char kind, ReadOnlySpan<byte> part)
    {
        AddHeader(kind, part.Length);
        _hash.AppendData(part);
    }

    private async ValueTask AddAsync(char kind, Stream part, int length)
    {
        AddHeader(kind, length);
        using var block = new RentedBlock();
        while (true)
        {
            var read = await part.ReadAsync(block.Bytes, CancellationToken.None).ConfigureAwait(false);
            if (read == 0)
                return;

            _hash.AppendData(block.Bytes, 0, read);
        }
    }

    // Each part is preceded by its kind and its length, so that different requests produce different bytes. The kinds are B (raw body), P (path),
    // Q (query name), F (form field name), M (multipart headers), and = (value). The other punctuation marks identify the parts of a JSON body.
    private void AddHeader(char kind, int length)
    {
        Span<byte> header = [(byte)kind, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(header[1..], length);
        _hash.AppendData(header);
    }
}
