using System.IO.Compression;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Builds the HTTP request for a <see cref="RequestCell"/>. The request can be sent multiple times.</summary>
internal sealed partial class TestRequest
{
    private readonly RequestCell _cell;
    private readonly List<(string Key, string Value)> _query = [];
    private readonly List<(string Key, string Value)> _form = [];
    private readonly List<string> _headers = [];
    private string? _routeValue;
    private string? _json;

    public TestRequest(RequestCell cell)
    {
        _cell = cell;
        Put(cell.SecondCarrier, Values.SecondValue(cell.Endpoint.Kind));
        if (cell.Carrier.IsTwice())
            Put(cell.Carrier, Values.SecondValue(cell.Endpoint.Kind));
        Put(cell.Carrier, Values.Text(cell.Endpoint.Kind, cell.Spelling)!);
        if (IsBlazor && _form.Count > 0)
            _form.Add(("_handler", "form"));
    }

    private bool IsBlazor => _cell.Application.Hosting is Hosting.Blazor;

    // Blazor rejects a POST request without a form.
    private HttpMethod Method => IsBlazor && _form.Count == 0 ? HttpMethod.Get : HttpMethod.Post;

    private string Address =>
        $"{_cell.Application.Prefix(_cell.Entrance)}/{_cell.Endpoint.Name}/Run{(_routeValue is null ? "" : $"/{Uri.EscapeDataString(_routeValue)}")}"
        + (_query.Count == 0 ? "" : $"?{UrlEncoded(_query)}");

    public HttpRequestMessage ToMessage()
    {
        var (type, text) = Body();
        var message = new HttpRequestMessage(Method, Address);
        if (_headers.Count > 0)
            message.Headers.TryAddWithoutValidation(EndpointCell.HeaderName, _headers);
        if (type is not null)
        {
            var bytes = (_cell.Carrier is Carrier.Utf16Json ? Encoding.Unicode : Encoding.UTF8).GetBytes(text);
            if (_cell.Carrier.IsCompressed())
                bytes = Compress(bytes);
            message.Content = new ByteArrayContent(bytes) { Headers = { ContentType = MediaTypeHeaderValue.Parse(type), ContentLength = bytes.Length } };
            if (_cell.Carrier.IsCompressed())
                message.Content.Headers.ContentEncoding.Add("gzip");
        }

        return message;
    }

    public override string ToString()
    {
        var (type, text) = Body();
        var headers = string.Concat(_headers.Select(value => $" [{EndpointCell.HeaderName}: {value}]"));
        return $"{Method} {Address}{headers}{(type is null ? "" : $" [{type}] {text}")}";
    }

    private void Put(Carrier carrier, string value)
    {
        var key = carrier switch
        {
            Carrier.QueryInCapitals => "ITEMID",
            Carrier.PrefixedQuery or Carrier.PrefixedForm or Carrier.PrefixedMultipart => "input.ItemId",
            Carrier.BracketedQuery or Carrier.BracketedForm => "input[ItemId]",
            _ => "itemId",
        };
        if (carrier is Carrier.Route)
            _routeValue = value;
        else if (carrier.IsQuery())
            _query.Add((key, value));
        else if (carrier.IsHeader())
            _headers.Add(value);
        else if (carrier.IsForm())
            _form.Add((key, value));
        else if (carrier.IsJson())
            _json = Json(carrier, value);
    }

    private string Json(Carrier carrier, string value)
    {
        var name = _cell.Application.JsonName;
        var property = $"\"{name}\":{Token(value)}";
        return carrier switch
        {
            Carrier.JsonInCapitals => $$"""{"{{name.ToUpperInvariant()}}":{{Token(value)}}}""",
            Carrier.JsonWithEscapes => $$"""{"{{Escaped(name)}}":"{{Escaped(value)}}"}""",
            Carrier.JsonWithDuplicate => $$"""{"{{name}}":{{Token(Values.SecondValue(_cell.Endpoint.Kind))}},{{property}}}""",
            Carrier.JsonWithQuotedValue => $$"""{"{{name}}":{{JsonSerializer.Serialize(value)}}}""",
            Carrier.JsonWithTrailingComma => $"{{{property},}}",
            Carrier.JsonWithComment => $"{{/* a comment */{property}}}",
            Carrier.JsonWithByteOrderMark => $"\uFEFF{{{property}}}",
            Carrier.LargeJson or Carrier.CompressedLargeJson => $$"""{{{property}},"note":"{{new string('x', 70_000)}}"}""",
            _ => $"{{{property}}}",
        };
    }

    private (string? Type, string Text) Body() => _cell.Carrier switch
    {
        Carrier.TextJson => ("text/json", _json!),
        Carrier.Utf16Json => ("application/json; charset=utf-16", _json!),
        Carrier.Multipart or Carrier.PrefixedMultipart => ("multipart/form-data; boundary=part", $"{string.Concat(_form.Select(Part))}--part--\r\n"),
        _ when _json is not null => ("application/json", _json),
        _ when _form.Count > 0 => ("application/x-www-form-urlencoded", UrlEncoded(_form)),
        _ => (null, ""),
    };

    private string Token(string value)
    {
        var isNumber = _cell.Endpoint.Kind is not Kind.Text && JsonNumber().IsMatch(value);
        var token = isNumber ? value : JsonSerializer.Serialize(value);
        return _cell.Endpoint.Kind is Kind.NumberList ? $"[{token},9]" : token;
    }

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return compressed.ToArray();
    }

    private static string Escaped(string text) => string.Concat(text.Select(character => $"\\u{(int)character:x4}"));

    private static string Part((string Key, string Value) field) => $"--part\r\nContent-Disposition: form-data; name=\"{field.Key}\"\r\n\r\n{field.Value}\r\n";

    private static string UrlEncoded(List<(string Key, string Value)> fields) =>
        string.Join('&', fields.Select(field => $"{Uri.EscapeDataString(field.Key)}={Uri.EscapeDataString(field.Value)}"));

    [GeneratedRegex(@"^(0|[1-9]\d*)(\.\d+)?(e-?\d+)?$")]
    private static partial Regex JsonNumber();
}
