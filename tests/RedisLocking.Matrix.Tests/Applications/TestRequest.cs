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
    // Makes a JSON body exceed the default MaxBodyBytes.
    private const int LargeBodyPadding = 70_000;

    private readonly RequestCell _cell;
    private readonly List<(string Key, string Value)> _query = [];
    private readonly List<(string Key, string Value)> _form = [];
    private readonly List<string> _headers = [];
    private string? _routeValue;
    private string? _json;

    public TestRequest(RequestCell cell)
    {
        _cell = cell;
        AddValue(cell.SecondCarrier, Values.GetSecondValue(cell.Endpoint.Kind));
        if (cell.Carrier.IsSentTwice())
            AddValue(cell.Carrier, Values.GetSecondValue(cell.Endpoint.Kind));
        AddValue(cell.Carrier, Values.GetText(cell.Endpoint.Kind, cell.Spelling)!);

        // Blazor requires the name of the submitted form.
        if (IsBlazor && _form.Count > 0)
            _form.Add(("_handler", "form"));
    }

    private bool IsBlazor => _cell.Application.Hosting is Hosting.Blazor;

    // Blazor rejects a POST request without a form.
    private HttpMethod Method => IsBlazor && _form.Count == 0 ? HttpMethod.Get : HttpMethod.Post;

    private string Address
    {
        get
        {
            var routeSegment = _routeValue is null ? "" : $"/{Uri.EscapeDataString(_routeValue)}";
            var query = _query.Count == 0 ? "" : $"?{UrlEncode(_query)}";
            return $"{_cell.Application.GetRoutePrefix(_cell.Entrance)}/{_cell.Endpoint.Name}/Run{routeSegment}{query}";
        }
    }

    public HttpRequestMessage ToMessage()
    {
        var (contentType, text) = GetBody();
        var message = new HttpRequestMessage(Method, Address);
        if (_headers.Count > 0)
            message.Headers.TryAddWithoutValidation(EndpointCell.HeaderName, _headers);

        // A form can be bound in the request's culture, which is otherwise that of the machine.
        if (_cell.Endpoint.Kind is Kind.Fraction)
            message.Headers.AcceptLanguage.ParseAdd(Values.FractionCulture);
        if (contentType is not null)
            message.Content = CreateContent(contentType, text);
        return message;
    }

    public override string ToString()
    {
        var (contentType, text) = GetBody();
        var headers = string.Concat(_headers.Select(value => $" [{EndpointCell.HeaderName}: {value}]"));
        var body = contentType is null ? "" : $" [{contentType}] {text}";
        return $"{Method} {Address}{headers}{body}";
    }

    private ByteArrayContent CreateContent(string contentType, string text)
    {
        var encoding = _cell.Carrier is Carrier.Utf16Json ? Encoding.Unicode : Encoding.UTF8;
        var bytes = encoding.GetBytes(text);
        if (_cell.Carrier.IsCompressed())
            bytes = Compress(bytes);

        var content = new ByteArrayContent(bytes) { Headers = { ContentType = MediaTypeHeaderValue.Parse(contentType), ContentLength = bytes.Length } };
        if (_cell.Carrier.IsCompressed())
            content.Headers.ContentEncoding.Add("gzip");
        return content;
    }

    private void AddValue(Carrier carrier, string value)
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
            _json = SelectCase(CreateJson(carrier, value));
    }

    // Adds the property that selects the union case or the derived type. The spellings are distributed over both.
    private string SelectCase(string json)
    {
        var caseName = _cell.Spelling is Spelling.Documented or Spelling.Rare ? "First" : "Second";
        var property = _cell.Endpoint.Body switch
        {
            BodyModel.Union => $"\"{caseName}\":true,",
            BodyModel.ClosedHierarchy => $"\"$type\":\"{_cell.Endpoint.Name}{caseName}\",",
            _ => "",
        };
        return json.Insert(json.IndexOf('{') + 1, property);
    }

    private string CreateJson(Carrier carrier, string value)
    {
        var name = _cell.Application.JsonName;
        var property = $"\"{name}\":{ToJsonValue(value)}";
        return carrier switch
        {
            Carrier.JsonInCapitals => $$"""{"{{name.ToUpperInvariant()}}":{{ToJsonValue(value)}}}""",
            Carrier.JsonWithEscapes => $$"""{"{{EscapeEveryCharacter(name)}}":"{{EscapeEveryCharacter(value)}}"}""",
            Carrier.JsonWithDuplicate => $$"""{"{{name}}":{{ToJsonValue(Values.GetSecondValue(_cell.Endpoint.Kind))}},{{property}}}""",
            Carrier.JsonWithQuotedValue => $$"""{"{{name}}":{{JsonSerializer.Serialize(value)}}}""",
            Carrier.JsonWithTrailingComma => $"{{{property},}}",
            Carrier.JsonWithComment => $"{{/* a comment */{property}}}",
            Carrier.JsonWithByteOrderMark => $"\uFEFF{{{property}}}",
            Carrier.LargeJson or Carrier.CompressedLargeJson => $$"""{{{property}},"note":"{{new string('x', LargeBodyPadding)}}"}""",
            _ => $"{{{property}}}",
        };
    }

    private (string? ContentType, string Text) GetBody() => _cell.Carrier switch
    {
        Carrier.TextJson => ("text/json", _json!),
        Carrier.Utf16Json => ("application/json; charset=utf-16", _json!),
        Carrier.Multipart or Carrier.PrefixedMultipart => ("multipart/form-data; boundary=part", $"{string.Concat(_form.Select(FormatPart))}--part--\r\n"),
        _ when _json is not null => ("application/json", _json),
        _ when _form.Count > 0 => ("application/x-www-form-urlencoded", UrlEncode(_form)),
        _ => (null, ""),
    };

    private string ToJsonValue(string value)
    {
        var isNumber = _cell.Endpoint.Kind is not Kind.Text && JsonNumberRegex().IsMatch(value);
        var literal = isNumber || value is "null" ? value : JsonSerializer.Serialize(value);

        // A list gets an arbitrary second element.
        return _cell.Endpoint.Kind is Kind.NumberList ? $"[{literal},9]" : literal;
    }

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return compressed.ToArray();
    }

    private static string EscapeEveryCharacter(string text) => string.Concat(text.Select(character => $"\\u{(int)character:x4}"));

    private static string FormatPart((string Key, string Value) field) =>
        $"--part\r\nContent-Disposition: form-data; name=\"{field.Key}\"\r\n\r\n{field.Value}\r\n";

    private static string UrlEncode(List<(string Key, string Value)> fields) =>
        string.Join('&', fields.Select(field => $"{Uri.EscapeDataString(field.Key)}={Uri.EscapeDataString(field.Value)}"));

    [GeneratedRegex(@"^(0|[1-9]\d*)(\.\d+)?(e-?\d+)?$")]
    private static partial Regex JsonNumberRegex();
}
