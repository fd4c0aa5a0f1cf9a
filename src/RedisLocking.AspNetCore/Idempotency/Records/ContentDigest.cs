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
/// <remarks>
/// Names that differ only in case keep their order, because model binders treat them as one name and the order determines its value. The order of
/// multipart sections and the position of a JSON member that starts with <c>$</c> are also significant.
/// </remarks>
internal sealed class ContentDigest
{
    private const byte Version = 2;

    // The kinds of the hashed parts. The parts of a JSON body use JSON's punctuation marks instead, and '#' for a number, true, false, or null.
    private const char RawBodyKind = 'B';
    private const char PathKind = 'P';
    private const char QueryNameKind = 'Q';
    private const char FormFieldNameKind = 'F';
    private const char MultipartHeadersKind = 'M';
    private const char FieldValueKind = '=';

    private readonly IncrementalHash _hash;

    private ContentDigest(IncrementalHash hash) => _hash = hash;

    /// <summary>Computes the digest with a hash from <see cref="RecordKey.CreateDigest"/>, and resets that hash.</summary>
    /// <inheritdoc cref="BufferedBody.ReadAsync" path="/exception"/>
    public static async ValueTask<byte[]> ComputeAsync(HttpRequest request, IncrementalHash hash, BufferedBody body, string antiforgeryField)
    {
        var length = await body.GetLengthAsync().ConfigureAwait(false);
        var digest = new ContentDigest(hash);

        // Parts that were added before a syntax error remain in the hash. Stored digests depend on that.
        var isParsed = await digest.TryAddBodyAsync(request, body, antiforgeryField).ConfigureAwait(false);
        if (!isParsed)
            await digest.AddAsync(RawBodyKind, body.Rewind(), length).ConfigureAwait(false);
        digest.Add(PathKind, $"{request.PathBase}{request.Path}");
        digest.AddPairs(QueryNameKind, request.QueryString.Value, excludedName: null);
        return [Version, .. hash.GetHashAndReset()];
    }

    /// <summary>Computes the digest of a parsed form with a hash from <see cref="RecordKey.CreateDigest"/>, and resets that hash.</summary>
    public static async ValueTask<byte[]> ComputeAsync(IFormCollection form, IncrementalHash hash, string antiforgeryField)
    {
        var digest = new ContentDigest(hash);
        var pairs = form.SelectMany(static field => field.Value, static (field, value) => (field.Key, value ?? ""));
        digest.AddPairs(FormFieldNameKind, pairs, excludedName: antiforgeryField);
        foreach (var file in form.Files)
        {
            digest.Add(MultipartHeadersKind, $"{file.Name}\n{file.FileName}\n{file.ContentType}");
            using var content = file.OpenReadStream();
            await digest.AddAsync(FieldValueKind, content, (int)file.Length).ConfigureAwait(false);
        }

        return hash.GetHashAndReset();
    }

    /// <summary>Returns the multipart boundary, or null if the body isn't multipart.</summary>
    public static string? FindBoundary(HttpRequest request)
    {
        if (!FormBody.IsMultipart(request) || !MediaTypeHeaderValue.TryParse(request.ContentType, out var type))
            return null;

        return HeaderUtilities.RemoveQuotes(type.Boundary).ToString();
    }

    // A syntax error doesn't fail the request here, because the endpoint decides how to respond to a malformed body.
    private static bool IsSyntaxError(Exception failure) =>
        failure is JsonException or ArgumentException or InvalidOperationException or InvalidDataException or IOException;

    private static bool IsAntiforgerySection(MultipartSection section, string antiforgeryField) =>
        section.GetContentDispositionHeader()?.Name.Equals(antiforgeryField, StringComparison.Ordinal) is true;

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

    private async ValueTask<bool> TryAddBodyAsync(HttpRequest request, BufferedBody body, string antiforgeryField)
    {
        if (FindBoundary(request) is { } boundary)
            return await TryAddSectionsAsync(boundary, body, antiforgeryField).ConfigureAwait(false);

        var isJson = request.HasJsonContentType();
        if (!isJson && !FormBody.IsForm(request))
            return false;

        var bytes = await body.ToArrayAsync().ConfigureAwait(false);
        return isJson ? TryAddJson(bytes) : TryAddForm(bytes, antiforgeryField);
    }

    private bool TryAddForm(byte[] body, string antiforgeryField)
    {
        if (!Utf8.IsValid(body))
            return false;

        AddPairs(FormFieldNameKind, Encoding.UTF8.GetString(body), excludedName: antiforgeryField);
        return true;
    }

    /// <summary>Adds the pairs of a URL-encoded string, such as <c>b=2&amp;a=1</c>, sorted by name.</summary>
    private void AddPairs(char nameKind, string? text, string? excludedName)
    {
        if (string.IsNullOrEmpty(text))
            return;

        var pairs = new List<(string Name, string Value)>();
        foreach (var pair in new QueryStringEnumerable(text))
            pairs.Add((pair.DecodeName().ToString(), pair.DecodeValue().ToString()));
        AddPairs(nameKind, pairs, excludedName);
    }

    private void AddPairs(char nameKind, IEnumerable<(string Name, string Value)> pairs, string? excludedName)
    {
        var sortedPairs = pairs
            .Where(pair => pair.Name != excludedName)
            .OrderBy(static pair => pair.Name, StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in sortedPairs)
        {
            Add(nameKind, name);
            Add(FieldValueKind, value);
        }
    }

    // The length of a section is hashed before its content, so the body is read twice.
    private async Task<bool> TryAddSectionsAsync(string boundary, BufferedBody body, string antiforgeryField)
    {
        var (lengths, isValid) = await MeasureSectionsAsync(boundary, body.Rewind()).ConfigureAwait(false);
        if (lengths.Count == 0)
            return isValid;

        var reader = new MultipartReader(boundary, body.Rewind());
        foreach (var length in lengths)
        {
            var section = (await reader.ReadNextSectionAsync(CancellationToken.None).ConfigureAwait(false))!;
            if (IsAntiforgerySection(section, antiforgeryField))
                continue;

            Add(MultipartHeadersKind, string.Join('\n', section.Headers!));
            await AddAsync(FieldValueKind, section.Body, length).ConfigureAwait(false);
        }

        return isValid;
    }

    private bool TryAddJson(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty)
            return false;

        var hasByteOrderMark = body.Span.StartsWith(Encoding.UTF8.Preamble);
        try
        {
            JsonDigest.Append(_hash, hasByteOrderMark ? body[Encoding.UTF8.Preamble.Length..] : body);
            return true;
        }
        catch (Exception failure) when (IsSyntaxError(failure))
        {
            return false;
        }
    }

    private void Add(char kind, string text) => _hash.AppendPart(kind, Encoding.UTF8.GetBytes(text));

    private async ValueTask AddAsync(char kind, Stream part, int length)
    {
        _hash.AppendPartHeader(kind, length);
        using var block = new RentedBlock();
        while (true)
        {
            var bytesRead = await part.ReadAsync(block.Bytes, CancellationToken.None).ConfigureAwait(false);
            if (bytesRead == 0)
                return;

            _hash.AppendData(block.Bytes, 0, bytesRead);
        }
    }
}
