<?php
// The settings of a small wiki whose jobs are run by a separate job runner.

$wgSitename = 'Wiki';
$wgServer = 'http://web:8080';
$wgScriptPath = '';
$wgSecretKey = 'made-up-for-this-example';
$wgPingback = false;
$wgEnableEmail = false;
wfLoadSkin( 'Vector' );

$database = parse_url( getenv( 'DATABASE_URL' ) );
$wgDBtype = 'mysql';
$wgDBserver = $database['host'] . ':' . ( $database['port'] ?? 3306 );
$wgDBname = ltrim( $database['path'], '/' );
$wgDBuser = $database['user'];
$wgDBpassword = $database['pass'] ?? '';

// APCu is what the installer chooses if it is there. Sessions must survive a restart.
$wgMainCacheType = CACHE_ACCEL;
$wgSessionCacheType = CACHE_DB;
$wgCacheDirectory = getenv( 'WIKI_DATA' ) . '/cache';

$wgJobRunRate = 0;
