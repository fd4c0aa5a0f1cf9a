namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>Specifies the location and the encoding of a value in a request. <see cref="Carriers"/> depends on the order of the members.</summary>
internal enum Carrier
{
    None,
    Route,
    Query,
    QueryInCapitals,
    QueryTwice,
    PrefixedQuery,
    BracketedQuery,
    Header,
    HeaderTwice,
    Form,
    FormTwice,
    PrefixedForm,
    BracketedForm,
    Multipart,
    PrefixedMultipart,
    Json,
    JsonInCapitals,
    JsonWithEscapes,
    JsonWithDuplicate,
    JsonWithQuotedValue,
    JsonWithTrailingComma,
    JsonWithComment,
    JsonWithByteOrderMark,
    TextJson,
    Utf16Json,
    LargeJson,
    CompressedJson,

    /// <summary>A body that exceeds <c>MaxBodyBytes</c> only after decompression.</summary>
    CompressedLargeJson,
}

/// <summary>Specifies how a request writes its value. <see cref="Sampler"/> depends on the order of the members.</summary>
internal enum Spelling
{
    /// <summary>The form that appears in the lock name, such as <c>7</c>.</summary>
    Documented,

    /// <summary>A common variation, such as <c>07</c>.</summary>
    Unusual,

    /// <summary>A form that not every binder accepts, such as <c>0x7</c>.</summary>
    Rare,
    Padded,
    DefaultOfType,
    Empty,
    JsonNull,
    WithBrace,
    WithControlCharacter,
    TooLong,
}

/// <summary>Specifies which route of a handler a request uses.</summary>
internal enum Entrance { FirstRoute, SecondRoute }

/// <summary>Describes one request. <paramref name="SecondCarrier"/> is the carrier of a second, different value.</summary>
internal sealed record RequestCell(EndpointCell Endpoint, Entrance Entrance, Carrier Carrier, Spelling Spelling, Carrier SecondCarrier)
{
    public ApplicationCell Application => Endpoint.Application;

    /// <summary>Gets a value indicating whether the request has exactly one value, in the placeholder's source.</summary>
    public bool IsPlain => Carrier == Endpoint.DefaultCarrier && SecondCarrier is Carrier.None;

    public IEnumerable<Enum> EndpointCoordinates =>
    [
        Application.Hosting, Application.Routing, Application.Attachment, Application.Pipeline, Application.Binding, Application.Filtering,
        Application.Container, Application.Code, Endpoint.Shape, Endpoint.Body, Endpoint.Kind, Endpoint.WhenMissing, Endpoint.Accepts,
        Endpoint.Returns, Entrance,
    ];

    public IEnumerable<Enum> Coordinates => [.. EndpointCoordinates, Carrier, Spelling];

    public override string ToString() =>
        $"{Endpoint}; {Entrance}, {Carrier}, {Spelling}{(SecondCarrier is Carrier.None ? "" : $", another value in {SecondCarrier}")}";
}

internal static class Carriers
{
    /// <summary>The carriers of a second value.</summary>
    public static readonly Carrier[] SecondCarriers = [Carrier.None, Carrier.Route, Carrier.Query, Carrier.Form, Carrier.PrefixedForm, Carrier.Json];

    public static bool IsQuery(this Carrier carrier) => carrier is >= Carrier.Query and <= Carrier.BracketedQuery;

    public static bool IsHeader(this Carrier carrier) => carrier is Carrier.Header or Carrier.HeaderTwice;

    public static bool IsForm(this Carrier carrier) => carrier is >= Carrier.Form and <= Carrier.PrefixedMultipart;

    public static bool IsJson(this Carrier carrier) => carrier >= Carrier.Json;

    public static bool IsLarge(this Carrier carrier) => carrier is Carrier.LargeJson or Carrier.CompressedLargeJson;

    public static bool IsCompressed(this Carrier carrier) => carrier is Carrier.CompressedJson or Carrier.CompressedLargeJson;

    public static bool IsSentTwice(this Carrier carrier) => carrier is Carrier.QueryTwice or Carrier.HeaderTwice or Carrier.FormTwice;
}
